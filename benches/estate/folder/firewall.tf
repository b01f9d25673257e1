variable "name" { type = string }
variable "vpc_id" { type = string }
variable "name_is_prefix" { default = false }

locals {
  id = one(concat(aws_security_group.named[*].id, aws_security_group.prefixed[*].id))
}

resource "aws_security_group" "named" {
  count  = var.name_is_prefix ? 0 : 1
  name   = var.name
  vpc_id = var.vpc_id
}

resource "aws_security_group" "prefixed" {
  count       = var.name_is_prefix ? 1 : 0
  name_prefix = var.name
  vpc_id      = var.vpc_id
}

output "id" { value = local.id }

# Repeated for each option.
variable "ports_N" { default = [] }
variable "protocol_N" { default = "tcp" }
variable "sources_N" { default = ["10.0.0.0/8"] }

resource "aws_security_group_rule" "set_N" {
  count             = length(var.ports_N)
  security_group_id = local.id
  type              = "ingress"
  protocol          = var.protocol_N
  from_port         = var.ports_N[count.index]
  to_port           = var.ports_N[count.index]
  cidr_blocks       = var.sources_N
}
