# Plans each merge request, and applies each merge. docs/guides/ci.md explains it.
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
    - pravo -C infra init
variables:
  AWS_ROLE_ARN: $READ_ROLE
  GIT_DEPTH: "0"
plan:
  rules:
    - if: $CI_PIPELINE_SOURCE == "merge_request_event" && $CI_MERGE_REQUEST_SOURCE_PROJECT_ID == $CI_PROJECT_ID
  script:
    - git fetch origin main
    - pravo -C infra plan -base origin/main -read-only -format markdown > plan.md
  after_script:
    - >-
      test ! -s plan.md || echo "PRIVATE-TOKEN: $COMMENT_TOKEN" | curl -fsS -o /dev/null -H @- --data-urlencode body@plan.md
      "$CI_API_V4_URL/projects/$CI_PROJECT_ID/merge_requests/$CI_MERGE_REQUEST_IID/notes"
apply:
  variables:
    AWS_ROLE_ARN: $APPLY_ROLE
  rules:
    - if: $CI_PIPELINE_SOURCE == "push" && $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH
  script:
    - pravo -C infra apply -auto-approve -sequence "$CI_PIPELINE_IID" -lock-timeout 30m
