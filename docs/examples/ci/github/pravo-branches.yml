# Plans each pull request, and applies main after each merge. docs/guides/pull-requests.md explains it.
# The variable PRAVO_ROOTS lists the root modules, as in ["infra", "dns"].
name: pravo
on:
  pull_request:
    branches: [main]
    types: [opened, synchronize, reopened, labeled, closed]
  push:
    branches: [main]
permissions:
  contents: read
  id-token: write
env:
  PRAVO_BRANCH: ${{ github.event.pull_request.number }}
  PRAVO_ACTOR: ${{ github.event.pull_request.user.login || github.actor }}
  PRAVO_REASON: ${{ github.event.pull_request.html_url }}
jobs:
  plan:
    if: github.event.action != 'labeled' && github.event.pull_request.state == 'open' && github.event.pull_request.head.repo.full_name == github.repository
    runs-on: ubuntu-latest
    permissions: {contents: read, id-token: write, pull-requests: write}
    strategy: &each-root
      fail-fast: false
      matrix: {root: "${{ fromJSON(vars.PRAVO_ROOTS) }}"}
    env: {ROOT: "${{ matrix.root }}"}
    steps:
      - &check-out-branch
        uses: actions/checkout@v7
        with: {ref: "${{ github.event.pull_request.head.sha }}", fetch-depth: 0}
      - &set-up
        uses: ./.github/actions/setup-pravo
        with: {repository: "${{ vars.PRAVO_REPOSITORY }}", version: "${{ vars.PRAVO_VERSION }}"}
      - &cache
        uses: actions/cache@v5
        with: {path: "~/.cache/pravo/schemas\n**/.pravo/providers", key: "pravo-${{ matrix.root }}-${{ hashFiles('**/*.lock.hcl') }}"}
      - &log-in-to-plan
        uses: aws-actions/configure-aws-credentials@v5
        with: {role-to-assume: "${{ vars.PLAN_ROLE }}", aws-region: eu-west-1}
      - run: |
          pravo -C "$ROOT" init 2> messages.txt
          pravo -C "$ROOT" plan -base origin/main -store -format markdown > plan.md 2> messages.txt
      - if: ${{ !cancelled() }}
        env: {GH_TOKEN: "${{ github.token }}"}
        run: |
          cat messages.txt
          printf '## %s\n\n' "$ROOT" > comment.md
          if test -s plan.md; then
            cat plan.md
            printf '\nmain applies this after the merge. To apply it sooner, set the label "apply".\n'
          else
            printf 'The last push has no plan:\n\n'
            sed 's/^/    /' messages.txt
          fi >> comment.md
          gh pr comment "$PRAVO_REASON" --body-file comment.md
  apply:
    if: github.event.label.name == 'apply' && github.event.pull_request.state == 'open' && github.event.pull_request.head.repo.full_name == github.repository
    runs-on: ubuntu-latest
    # The environment gives this job an OIDC subject of its own. Let APPLY_ROLE trust only that one.
    environment: apply
    strategy: *each-root
    env: {ROOT: "${{ matrix.root }}"}
    steps:
      - *check-out-branch
      - *set-up
      - *cache
      # These keys last one hour. For more, see "Long applies" in docs/guides/ci.md.
      - &log-in-to-apply
        uses: aws-actions/configure-aws-credentials@v5
        with: {role-to-assume: "${{ vars.APPLY_ROLE }}", aws-region: eu-west-1}
      - run: pravo -C "$ROOT" init
      - run: |
          code=0; pravo -C "$ROOT" plan -base origin/main -read-only -out "$RUNNER_TEMP/plan" -detailed-exitcode || code=$?
          case $code in
            # A plan without changes still claims the edits that another branch has made live.
            0) exec pravo -C "$ROOT" apply "$RUNNER_TEMP/plan" ;;
            2) exec pravo -C "$ROOT" apply -stored -lock-timeout 10m ;;
            *) exit "$code" ;;
          esac
  # Plans main. It applies a plan without changes at once, and leaves any other to apply-main.
  main:
    if: github.event_name == 'push' || github.event.action == 'closed' && !github.event.pull_request.merged && github.event.pull_request.head.repo.full_name == github.repository
    runs-on: ubuntu-latest
    permissions: {contents: read, id-token: write, pull-requests: read}
    concurrency: pravo-main
    env:
      # With a name of its own, this run applies only the plans that it has shown.
      PRAVO_BRANCH: main-${{ github.run_id }}
      ROOTS: ${{ join(fromJSON(vars.PRAVO_ROOTS), ' ') }}
    outputs:
      closed: ${{ steps.closed.outputs.flags }}
      commit: ${{ steps.plan.outputs.commit }}
      roots: ${{ steps.plan.outputs.roots }}
    steps:
      # This names all recent ones, since the queue drops jobs. It comes before the checkout, which
      # so has each of their merges.
      - id: closed
        env: {GH_TOKEN: "${{ github.token }}"}
        run: |
          gh api "repos/$GITHUB_REPOSITORY/pulls?state=closed&base=main&sort=updated&direction=desc&per_page=100" --jq '.[].number' > "$RUNNER_TEMP/closed"
          echo "flags=$(sed 's/^/-closed=/' "$RUNNER_TEMP/closed" | xargs)" >> "$GITHUB_OUTPUT"
      - uses: actions/checkout@v7
        with: {ref: main, fetch-depth: 0}
      - *set-up
      - uses: actions/cache@v5
        with: {path: "~/.cache/pravo/schemas\n**/.pravo/providers", key: "pravo-${{ hashFiles('**/*.lock.hcl') }}"}
      - *log-in-to-plan
      - id: plan
        env: {CLOSED: "${{ steps.closed.outputs.flags }}"}
        run: |
          plan_root() {
            pravo -C "$root" init || return
            pravo -C "$root" plan gc || return
            planned=0
            # shellcheck disable=SC2086
            pravo -C "$root" plan -skip-unmerged $CLOSED -store -out "$RUNNER_TEMP/plan" -detailed-exitcode -format markdown > plan.md || planned=$?
            { printf '## %s\n\n' "$root"; cat plan.md; } >> "$GITHUB_STEP_SUMMARY"
            case $planned in
              0) pravo -C "$root" apply -lock-timeout 10m "$RUNNER_TEMP/plan" ;;
              2) changed="$changed,\"$root\"" ;;
              *) return "$planned" ;;
            esac
          }
          changed='' code=0
          for root in $ROOTS; do plan_root || code=$?; done
          printf 'commit=%s\nroots=[%s]\n' "$(git rev-parse HEAD)" "${changed#,}" >> "$GITHUB_OUTPUT"
          exit "$code"
  # Starts once a reviewer has read the summary of the job main, and has approved the environment.
  apply-main:
    needs: main
    if: ${{ !cancelled() && startsWith(needs.main.outputs.roots, '["') }}
    runs-on: ubuntu-latest
    environment: apply
    strategy:
      fail-fast: false
      matrix: {root: "${{ fromJSON(needs.main.outputs.roots) }}"}
    env:
      PRAVO_BRANCH: main-${{ github.run_id }}
      CLOSED: ${{ needs.main.outputs.closed }}
      ROOT: ${{ matrix.root }}
    steps:
      - uses: actions/checkout@v7
        with: {ref: "${{ needs.main.outputs.commit }}", fetch-depth: 0}
      - *set-up
      - *cache
      - *log-in-to-apply
      - run: pravo -C "$ROOT" init
      - run: |
          # shellcheck disable=SC2086
          pravo -C "$ROOT" plan -skip-unmerged $CLOSED -read-only
          exec pravo -C "$ROOT" apply -stored -lock-timeout 10m
