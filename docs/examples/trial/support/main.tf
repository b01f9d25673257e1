# The bucket for the state of the trial, and the question to AWS what the trial has left.

terraform {
  required_providers {
    aws = { source = "hashicorp/aws", version = "~> 6.0" }
  }
}

variable "name" {
  description = "The name of the bucket, and of the objects to look for."
  type        = string
}

resource "aws_s3_bucket" "state" {
  bucket        = var.name
  force_destroy = true
}

data "aws_caller_identity" "you" {}

data "aws_region" "here" {}

# Subnets and security groups can't outlive their VPC.
data "aws_vpcs" "left" {
  tags = { Name = var.name }
}

data "aws_ssm_parameters_by_path" "left" {
  path            = "/${var.name}"
  with_decryption = false
}

output "account" {
  value = data.aws_caller_identity.you.account_id
}

output "region" {
  value = data.aws_region.here.region
}

output "left" {
  value = join(" ", data.aws_vpcs.left.ids, data.aws_ssm_parameters_by_path.left.names)
}
