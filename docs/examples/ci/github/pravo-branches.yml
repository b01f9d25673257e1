# Plans and applies each pull request from its branch, without keys. docs/guides/pull-requests.md explains it.
name: pravo
on:
  pull_request:
    types: [opened, synchronize, reopened, labeled]
  push:
    branches: [main]
  workflow_dispatch:
    inputs:
      targets:
        description: Addresses to take back from a closed pull request, with commas between them
permissions:
  contents: read
  id-token: write
env:
  PRAVO_BRANCH: ${{ github.event.pull_request.number }}
  PRAVO_ACTOR: ${{ github.event.pull_request.user.login }}
  PRAVO_REASON: ${{ github.event.pull_request.html_url }}
jobs:
  plan:
    if: github.event.action != 'labeled' && github.event.pull_request.head.repo.full_name == github.repository
    runs-on: ubuntu-latest
    permissions: {contents: read, id-token: write, pull-requests: write}
    steps:
      - uses: actions/checkout@v7
        with: {ref: "${{ github.event.pull_request.head.sha }}", fetch-depth: 0}
      - uses: ./.github/actions/setup-pravo
        with: {repository: "${{ vars.PRAVO_REPOSITORY }}", version: "${{ vars.PRAVO_VERSION }}"}
      - uses: actions/cache@v5
        with: {path: "~/.cache/pravo/schemas\ninfra/.pravo/providers", key: "pravo-${{ hashFiles('infra/*.lock.hcl') }}"}
      - uses: aws-actions/configure-aws-credentials@v5
        with: {role-to-assume: "${{ vars.PLAN_ROLE }}", aws-region: eu-west-1}
      - run: pravo -C infra init
      - run: pravo -C infra plan -base origin/main -store -format markdown > plan.md
      - run: test ! -s plan.md || gh pr comment "$PRAVO_REASON" --body-file plan.md
        if: ${{ !cancelled() }}
        env: {GH_TOKEN: "${{ github.token }}"}
  apply:
    if: github.event.label.name == 'apply' && github.event.pull_request.head.repo.full_name == github.repository
    runs-on: ubuntu-latest
    # The environment gives this job an OIDC subject of its own. Let APPLY_ROLE trust only that one.
    environment: apply
    steps:
      - uses: actions/checkout@v7
        with: {ref: "${{ github.event.pull_request.head.sha }}", fetch-depth: 0}
      - uses: ./.github/actions/setup-pravo
        with: {repository: "${{ vars.PRAVO_REPOSITORY }}", version: "${{ vars.PRAVO_VERSION }}"}
      - uses: actions/cache@v5
        with: {path: "~/.cache/pravo/schemas\ninfra/.pravo/providers", key: "pravo-${{ hashFiles('infra/*.lock.hcl') }}"}
      # These keys last one hour. For more, see "Long applies" in docs/guides/ci.md.
      - uses: aws-actions/configure-aws-credentials@v5
        with: {role-to-assume: "${{ vars.APPLY_ROLE }}", aws-region: eu-west-1}
      - run: pravo -C infra init
      - run: pravo -C infra plan -base origin/main -read-only
      - run: exec pravo -C infra apply -stored -lock-timeout 10m
  # Make this the required check. GitHub counts a skipped job as passed, so `apply` can't be one.
  applied:
    needs: [plan, apply]
    if: always() && github.event_name == 'pull_request'
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v7
        with: {ref: "${{ github.event.pull_request.head.sha }}", fetch-depth: 0}
      - uses: ./.github/actions/setup-pravo
        with: {repository: "${{ vars.PRAVO_REPOSITORY }}", version: "${{ vars.PRAVO_VERSION }}"}
      - uses: actions/cache@v5
        with: {path: "~/.cache/pravo/schemas\ninfra/.pravo/providers", key: "pravo-${{ hashFiles('infra/*.lock.hcl') }}"}
      - uses: aws-actions/configure-aws-credentials@v5
        with: {role-to-assume: "${{ vars.READ_ROLE }}", aws-region: eu-west-1}
      - run: pravo -C infra init
      - run: test "$APPLY_RESULT" = success || pravo -C infra plan -base origin/main -read-only -detailed-exitcode
        env: {APPLY_RESULT: "${{ needs.apply.result }}"}
  # Repairs drift and applies what was merged without an apply, or takes back the given addresses.
  repair:
    if: github.event_name == 'workflow_dispatch' && github.ref == 'refs/heads/main'
    runs-on: ubuntu-latest
    environment: apply
    env:
      PRAVO_ACTOR: ${{ github.actor }}
      TARGETS: ${{ inputs.targets }}
    steps:
      - uses: actions/checkout@v7
        with: {fetch-depth: 0}
      - uses: ./.github/actions/setup-pravo
        with: {repository: "${{ vars.PRAVO_REPOSITORY }}", version: "${{ vars.PRAVO_VERSION }}"}
      - uses: actions/cache@v5
        with: {path: "~/.cache/pravo/schemas\ninfra/.pravo/providers", key: "pravo-${{ hashFiles('infra/*.lock.hcl') }}"}
      - uses: aws-actions/configure-aws-credentials@v5
        with: {role-to-assume: "${{ vars.APPLY_ROLE }}", aws-region: eu-west-1}
      - run: pravo -C infra init
      - run: exec pravo -C infra apply -skip-unmerged -auto-approve -lock-timeout 10m ${TARGETS:+"-target=$TARGETS"}
  report:
    if: github.event_name == 'push'
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v7
        with: {fetch-depth: 0}
      - uses: ./.github/actions/setup-pravo
        with: {repository: "${{ vars.PRAVO_REPOSITORY }}", version: "${{ vars.PRAVO_VERSION }}"}
      - uses: actions/cache@v5
        with: {path: "~/.cache/pravo/schemas\ninfra/.pravo/providers", key: "pravo-${{ hashFiles('infra/*.lock.hcl') }}"}
      - uses: aws-actions/configure-aws-credentials@v5
        with: {role-to-assume: "${{ vars.READ_ROLE }}", aws-region: eu-west-1}
      - run: pravo -C infra init
      - run: pravo -C infra plan -skip-unmerged -read-only -detailed-exitcode
