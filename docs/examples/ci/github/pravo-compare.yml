# Checks on each pull request that pravo plans what OpenTofu plans. It changes nothing.
# READ_ROLE needs only read access to the infrastructure and the state.
name: compare
on: pull_request
permissions:
  contents: read
  id-token: write
jobs:
  compare:
    if: github.event.pull_request.head.repo.full_name == github.repository
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v7
      - uses: ./.github/actions/setup-pravo
        with: {repository: "${{ vars.PRAVO_REPOSITORY }}", version: "${{ vars.PRAVO_VERSION }}"}
      - uses: opentofu/setup-opentofu@v1
        with: {tofu_wrapper: false}
      - uses: aws-actions/configure-aws-credentials@v5
        with: {role-to-assume: "${{ vars.READ_ROLE }}", aws-region: eu-west-1}
      - run: tofu -chdir=infra init
      - run: tofu -chdir=infra plan -lock=false -out theirs.plan
      # Both files hold secrets, so do not upload them.
      - run: tofu -chdir=infra show -json theirs.plan > infra/theirs.json
      - run: pravo -C infra init
      - run: pravo -C infra plan -compare theirs.json
