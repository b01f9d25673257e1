variable "name" { type = string }
variable "range" { type = string }
variable "enabled" { default = true }

data "aws_caller_identity" "here" { count = local.once }
data "aws_partition" "here" { count = local.once }
data "aws_region" "here" { count = local.once }

locals {
  once = var.enabled ? 1 : 0
  id   = one(aws_vpc.main[*].id)
  tags = { Team = var.name }
}

resource "aws_vpc" "main" {
  count      = local.once
  cidr_block = var.range
  tags = merge(local.tags, {
    Account   = data.aws_caller_identity.here[0].account_id
    Partition = data.aws_partition.here[0].partition
    Region    = data.aws_region.here[0].region
  })
}

resource "aws_internet_gateway" "main" {
  count  = local.once
  vpc_id = local.id
  tags   = local.tags
}

output "id" { value = local.id }

# Repeated for each option.
variable "ranges_N" { default = [] }
variable "public_N" { default = false }
variable "names_N" { default = [] }
variable "suffix_N" { default = "layer_N" }
variable "dns64_N" { default = false }
variable "ipv6_N" { default = false }
variable "public_ips_N" { default = false }
variable "destination_N" { default = "0.0.0.0/0" }
variable "subnet_tags_N" { default = {} }
variable "zone_tags_N" { default = {} }
variable "table_tags_N" { default = {} }

locals {
  zones_N = local.once * length(var.ranges_N)
}

resource "aws_subnet" "layer_N" {
  count                           = local.zones_N
  vpc_id                          = local.id
  cidr_block                      = var.ranges_N[count.index]
  enable_dns64                    = var.dns64_N
  assign_ipv6_address_on_creation = var.ipv6_N
  map_public_ip_on_launch         = var.public_ips_N
  tags = merge(local.tags, var.subnet_tags_N, lookup(var.zone_tags_N, count.index, {}), {
    Label = try(var.names_N[count.index], "${var.name}-${var.suffix_N}-${count.index}")
  })
}

resource "aws_route_table" "layer_N" {
  count  = local.zones_N
  vpc_id = local.id
  tags   = merge(local.tags, var.table_tags_N)
}

resource "aws_route_table_association" "layer_N" {
  count          = local.zones_N
  subnet_id      = element(aws_subnet.layer_N[*].id, count.index)
  route_table_id = element(aws_route_table.layer_N[*].id, count.index)
}

resource "aws_route" "layer_N" {
  count                  = var.public_N ? local.zones_N : 0
  route_table_id         = aws_route_table.layer_N[count.index].id
  gateway_id             = aws_internet_gateway.main[0].id
  destination_cidr_block = var.destination_N
}

output "subnet_ids_N" { value = aws_subnet.layer_N[*].id }
output "subnet_arns_N" { value = aws_subnet.layer_N[*].arn }
output "ranges_N" { value = compact(aws_subnet.layer_N[*].cidr_block) }
output "table_ids_N" { value = aws_route_table.layer_N[*].id }
output "association_ids_N" { value = aws_route_table_association.layer_N[*].id }
output "route_id_N" { value = try(aws_route.layer_N[0].id, null) }
