# Plans each merge request, and applies main after each merge. docs/guides/pull-requests.md explains it.
default:
  image: buildpack-deps:stable-scm
  cache: {key: pravo, paths: [.cache/schemas, "**/.pravo/providers"]}
  id_tokens:
    OIDC_TOKEN: {aud: sts.amazonaws.com}
  before_script:
    - sh ci/install.sh -r "$PRAVO_REPOSITORY" -v "$PRAVO_VERSION" -d /usr/local/bin
    - git config --global --add safe.directory "$PWD"
    - export AWS_WEB_IDENTITY_TOKEN_FILE="$(mktemp)"
    - printf %s "$OIDC_TOKEN" > "$AWS_WEB_IDENTITY_TOKEN_FILE"
    - export PRAVO_CACHE_DIR="$PWD/.cache"
    - test -z "$PRAVO_IDENTITY" || chmod 600 "$PRAVO_IDENTITY"
    - git fetch origin main
variables:
  # The root modules, with spaces between them.
  ROOTS: infra
  GIT_DEPTH: "0"
  PRAVO_BRANCH: $CI_MERGE_REQUEST_IID
  PRAVO_ACTOR: $GITLAB_USER_LOGIN
  PRAVO_REASON: merge request $CI_MERGE_REQUEST_IID
plan:
  variables:
    AWS_ROLE_ARN: $PLAN_ROLE
  rules:
    - if: &merge-request $CI_PIPELINE_SOURCE == "merge_request_event" && $CI_MERGE_REQUEST_SOURCE_PROJECT_ID == $CI_PROJECT_ID
  script:
    - |
      code=0
      for root in $ROOTS; do
        : > plan.md
        { pravo -C "$root" init && pravo -C "$root" plan -base origin/main -store -format markdown > plan.md; } 2> messages.txt || code=$?
        cat messages.txt
        printf '## %s\n\n' "$root" > comment.md
        if test -s plan.md; then
          cat plan.md
          printf '\nmain applies this after the merge. To apply it sooner, start the job "apply".\n'
        else
          printf 'The last push has no plan:\n\n'
          sed 's/^/    /' messages.txt
        fi >> comment.md
        echo "PRIVATE-TOKEN: $COMMENT_TOKEN" | curl -fsS -o /dev/null -H @- --data-urlencode body@comment.md \
          "$CI_API_V4_URL/projects/$CI_PROJECT_ID/merge_requests/$CI_MERGE_REQUEST_IID/notes"
      done
      exit "$code"
apply:
  variables:
    AWS_ROLE_ARN: $APPLY_ROLE
  environment: apply
  needs: [plan]
  rules:
    - {if: *merge-request, when: manual, allow_failure: true}
  script:
    - |
      for root in $ROOTS; do
        pravo -C "$root" init
        code=0; pravo -C "$root" plan -base origin/main -read-only -out "$PWD/branch.plan" -detailed-exitcode || code=$?
        case $code in
          # A plan without changes still claims the edits that another branch has made live.
          0) pravo -C "$root" apply "$PWD/branch.plan" ;;
          2) pravo -C "$root" apply -stored -lock-timeout 10m ;;
          *) exit "$code" ;;
        esac
      done
# Plans main. It applies a plan without changes at once, and ends with a warning if apply-main has work.
# Closing a merge request starts no pipeline, so the next merge or a schedule takes its work back.
main:
  variables:
    AWS_ROLE_ARN: $PLAN_ROLE
    # With a name of its own, this pipeline applies only the plans that it has shown.
    PRAVO_BRANCH: main-$CI_PIPELINE_IID
    PRAVO_REASON: $CI_PIPELINE_URL
  resource_group: pravo-main
  rules:
    - if: &main $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH
  allow_failure: {exit_codes: 2}
  artifacts: {when: always, paths: [planned]}
  script:
    # This names all recent ones, since pipelines get skipped. It comes before the checkout, which so
    # has each of their merges.
    - |
      mkdir planned; touch planned/roots
      for state in closed merged; do
        echo "PRIVATE-TOKEN: $COMMENT_TOKEN" | curl -fsS -H @- \
          "$CI_API_V4_URL/projects/$CI_PROJECT_ID/merge_requests?state=$state&target_branch=main&order_by=updated_at&view=simple&per_page=100" >> requests.json
      done
      tr , '\n' < requests.json | sed -n 's/^"iid":\([0-9]*\)$/-closed=\1/p' > planned/closed
    - git fetch origin main
    - git checkout --detach origin/main
    - git rev-parse HEAD > planned/commit
    - |
      plan_root() {
        pravo -C "$root" init || return
        pravo -C "$root" plan gc || return
        planned=0
        pravo -C "$root" plan -skip-unmerged $(cat planned/closed) -store -out "$PWD/main.plan" -detailed-exitcode -format markdown > plan.md || planned=$?
        cat plan.md
        case $planned in
          0) pravo -C "$root" apply -lock-timeout 10m "$PWD/main.plan" ;;
          2) echo "$root" >> planned/roots ;;
          *) return "$planned" ;;
        esac
      }
      code=0
      for root in $ROOTS; do plan_root || code=$?; done
      test "$code" = 0 || exit "$code"
      test ! -s planned/roots || exit 2
apply-main:
  variables:
    AWS_ROLE_ARN: $APPLY_ROLE
    PRAVO_BRANCH: main-$CI_PIPELINE_IID
    PRAVO_REASON: $CI_PIPELINE_URL
  environment: apply
  needs: [main]
  rules:
    - {if: *main, when: manual, allow_failure: true}
  script:
    - git checkout --detach "$(cat planned/commit)"
    - |
      for root in $(cat planned/roots); do
        pravo -C "$root" init
        pravo -C "$root" plan -skip-unmerged $(cat planned/closed) -read-only
        pravo -C "$root" apply -stored -lock-timeout 10m
      done
