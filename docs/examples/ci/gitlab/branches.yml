# Plans and applies each pull request from its branch. docs/guides/pull-requests.md explains it.
default:
  image: buildpack-deps:stable-scm
  cache: {key: pravo, paths: [.cache/schemas, infra/.pravo/providers]}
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
    - pravo -C infra init
variables:
  AWS_ROLE_ARN: $READ_ROLE
  GIT_DEPTH: "0"
  PRAVO_BRANCH: $CI_MERGE_REQUEST_IID
  PRAVO_ACTOR: $GITLAB_USER_LOGIN
  PRAVO_REASON: merge request $CI_MERGE_REQUEST_IID
plan:
  variables:
    AWS_ROLE_ARN: $PLAN_ROLE
  rules:
    - if: $CI_PIPELINE_SOURCE == "merge_request_event" && $CI_MERGE_REQUEST_SOURCE_PROJECT_ID == $CI_PROJECT_ID
  script:
    - pravo -C infra plan -base origin/main -store -format markdown > plan.md
  after_script:
    - >-
      test ! -s plan.md || echo "PRIVATE-TOKEN: $COMMENT_TOKEN" | curl -fsS -o /dev/null -H @- --data-urlencode body@plan.md
      "$CI_API_V4_URL/projects/$CI_PROJECT_ID/merge_requests/$CI_MERGE_REQUEST_IID/notes"
# The pipeline has not succeeded until this job has. It passes at once if there is nothing to apply.
apply:
  variables:
    AWS_ROLE_ARN: $APPLY_ROLE
  needs: [plan]
  rules:
    - if: $CI_PIPELINE_SOURCE == "merge_request_event" && $CI_MERGE_REQUEST_SOURCE_PROJECT_ID == $CI_PROJECT_ID
      when: manual
  script:
    - code=0; pravo -C infra plan -base origin/main -read-only -detailed-exitcode || code=$?
    - test "$code" = 2 || exit "$code"
    - pravo -C infra apply -stored -lock-timeout 10m
# Repairs drift and applies what was merged without an apply. To take back the work of a closed merge
# request, start it with the variable TARGETS, which has addresses with commas between them.
repair:
  variables:
    AWS_ROLE_ARN: $APPLY_ROLE
    PRAVO_REASON: repair
  rules:
    - if: $CI_PIPELINE_SOURCE == "push" && $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH
      when: manual
      allow_failure: true
  script:
    - pravo -C infra apply -skip-unmerged -auto-approve -lock-timeout 10m ${TARGETS:+"-target=$TARGETS"}
report:
  rules:
    - if: $CI_PIPELINE_SOURCE == "push" && $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH
  script:
    - pravo -C infra plan -skip-unmerged -read-only -detailed-exitcode
