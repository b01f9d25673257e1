name: Bug report
description: pravo fails, or does something wrong
body:
  - type: markdown
    attributes:
      value: Do not attach a state or a saved plan, because both hold secrets. Report a vulnerability privately, as SECURITY.md describes.
  - type: textarea
    id: version
    attributes:
      label: Version
      description: The output of `pravo version -v`, your operating system, and the providers and backend that you use.
    validations:
      required: true
  - type: textarea
    id: steps
    attributes:
      label: Steps
      description: The smallest configuration that shows the problem, the commands, and what they printed.
    validations:
      required: true
  - type: textarea
    id: expected
    attributes:
      label: Expected result
      description: For a Terraform folder, say what OpenTofu does. `pravo plan -compare FILE` lists the differences between the two plans.
    validations:
      required: true
