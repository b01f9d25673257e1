# Checks every root for drift each night, and fails if one needs a change. docs/guides/ci.md explains it.
name: drift
on:
  schedule: [{cron: "17 3 * * *"}]
  workflow_dispatch:
permissions:
  contents: read
  id-token: write
env:
  PRAVO_IDENTITY: ${{ secrets.PRAVO_IDENTITY }}
jobs:
  drift:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v7
      - uses: ./.github/actions/setup-pravo
        with: {repository: "${{ vars.PRAVO_REPOSITORY }}", version: "${{ vars.PRAVO_VERSION }}"}
      # This role only reads the cloud, but writes to the state, where quick plans then find the drift.
      - uses: aws-actions/configure-aws-credentials@v5
        with: {role-to-assume: "${{ vars.PLAN_ROLE }}", aws-region: eu-west-1}
      - run: pravo -C infra init -all
      - run: pravo -C infra drift -all -changes-only
