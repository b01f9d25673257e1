provider "aws" {
  region                  = "us-east-1"
  skip_metadata_api_check = true
}

locals {
  ranges    = { for number in range(local.size) : "team${number}" => cidrsubnet("10.0.0.0/8", 10, number) }
  firewalls = merge([for team in keys(local.ranges) : { for use in ["front", "back"] : "${team}-${use}" => team }]...)
  roles     = merge([for team in keys(local.ranges) : { for use in ["app", "batch", "deploy", "audit"] : "${team}-${use}" => team }]...)
}

module "network" {
  source   = "./network"
  for_each = local.ranges

  name     = each.key
  range    = each.value
  ranges_0 = slice(cidrsubnets(each.value, 4, 4, 4, 4, 4, 4), 0, 3)
  ranges_1 = slice(cidrsubnets(each.value, 4, 4, 4, 4, 4, 4), 3, 6)
  public_0 = true
}

module "firewall" {
  source   = "./firewall"
  for_each = local.firewalls

  name    = each.key
  vpc_id  = module.network[each.value].id
  ports_0 = [80, 443, 8080]
  ports_1 = [local.edits_rule && each.key == "team0-back" ? 5433 : 5432]
  # depends_on = [module.network]
}

module "role" {
  source   = "./role"
  for_each = local.roles

  name    = each.key
  vpc_id  = module.network[each.value].id
  purpose = local.edits_role && each.key == "team0-app" ? "edited" : "as it was"
  # depends_on = [module.network]
}

output "vpc_ids" {
  value = values(module.network)[*].id
}
