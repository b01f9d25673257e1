variable "name" { type = string }
variable "vpc_id" { type = string }
variable "purpose" { type = string }

data "aws_caller_identity" "here" {}
data "aws_partition" "here" {}

data "aws_iam_policy_document" "assume" {
  statement {
    actions = ["sts:AssumeRole"]
    principals {
      type        = "Service"
      identifiers = ["ec2.${data.aws_partition.here.dns_suffix}"]
    }
  }
}

data "aws_iam_policy_document" "access" {
  statement {
    actions   = ["ec2:CreateTags"]
    resources = ["arn:aws:ec2:*:${data.aws_caller_identity.here.account_id}:vpc/${var.vpc_id}"]
  }
}

resource "aws_iam_role" "main" {
  name               = var.name
  description        = var.purpose
  assume_role_policy = data.aws_iam_policy_document.assume.json
}

resource "aws_iam_role_policy" "access" {
  name   = "access"
  role   = aws_iam_role.main.name
  policy = data.aws_iam_policy_document.access.json
}

resource "aws_iam_instance_profile" "main" {
  name = var.name
  role = aws_iam_role.main.name
}

output "arn" { value = aws_iam_role.main.arn }
