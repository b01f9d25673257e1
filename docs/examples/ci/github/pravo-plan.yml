# Comments on each pull request with its plan. docs/guides/ci.md explains it.
name: plan
on: pull_request
permissions:
  contents: read
  id-token: write
jobs:
  plan:
    if: github.event.pull_request.head.repo.full_name == github.repository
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
        with: {role-to-assume: "${{ vars.READ_ROLE }}", aws-region: eu-west-1}
      - run: pravo -C infra init
      - run: pravo -C infra plan -base origin/main -read-only -format markdown > plan.md
      - run: test ! -s plan.md || gh pr comment "$URL" --body-file plan.md
        if: ${{ !cancelled() }}
        env: {GH_TOKEN: "${{ github.token }}", URL: "${{ github.event.pull_request.html_url }}"}
