# A network and a parameter, none of which AWS charges for. docs/start/aws-trial.md explains the trial.

terraform {
  required_providers {
    aws = { source = "hashicorp/aws", version = "~> 6.0" }
  }
}

variable "name" {
  description = "The name of every object, so that you can find them."
  type        = string
}

variable "port" {
  description = "The one value that the trial changes."
  type        = number
}

provider "aws" {
  default_tags {
    tags = { Name = var.name }
  }
}

resource "aws_vpc" "main" {
  cidr_block = "10.99.0.0/16"
}

resource "aws_subnet" "private" {
  count      = 8
  vpc_id     = aws_vpc.main.id
  cidr_block = cidrsubnet(aws_vpc.main.cidr_block, 8, count.index)
}

resource "aws_security_group" "web" {
  name   = var.name
  vpc_id = aws_vpc.main.id
}

resource "aws_security_group_rule" "web" {
  security_group_id = aws_security_group.web.id
  type              = "ingress"
  protocol          = "tcp"
  from_port         = var.port
  to_port           = var.port
  cidr_blocks       = [aws_vpc.main.cidr_block]
}

resource "aws_ssm_parameter" "port" {
  name  = "/${var.name}/port"
  type  = "String"
  tier  = "Standard"
  value = var.port
}
