terraform {
  required_version = ">= 1.0"
  required_providers {
    t = { source = "acme/t", version = "~> 1.0" }
  }
  backend "local" { path = "${var.name}.tfstate" }
}

variable "name" {
  default = "shop"
  validation {
    condition     = length(var.name) > 1
    error_message = "Too short: ${var.name}."
  }
}

variable "zones" {
  type    = map(object({ size = optional(number, 2), ports = set(string) }))
  default = { a = { ports = [80] }, b = { ports = [] } }
}

locals {
  ids = { for key, zone in t.zone : key => zone.id if key != "c" }
}

provider "t" {
  alias    = "each"
  for_each = var.zones
  name     = ephemeral.t.token.id
}

ephemeral "t" "token" { name = sensitive(uuid()) }

resource "t" "zone" {
  for_each = var.zones
  provider = t.each[each.key]
  name     = format("%s-%03d", var.name, each.value.size)

  dynamic "rule" {
    for_each = each.value.ports
    iterator = port
    content { name = port.value }
  }

  lifecycle {
    ignore_changes = [tags["a"], rule[0].name]
    postcondition {
      condition     = self.id != ""
      error_message = "No ID."
    }
  }
}

resource "t" "host" {
  count = length(data.t.found.id)
  tags  = merge(local.ids, { index = count.index })
  lifecycle { replace_triggered_by = [t.zone["a"].id] }
}

data "t" "found" { depends_on = [module.m] }

module "m" {
  source    = "./m"
  for_each  = local.ids
  providers = { t = t.each["a"] }
  in        = each.value
}

moved {
  from = t.old[0]
  to   = module.m["a"].t.inner
}

removed {
  from = module.gone
  lifecycle { destroy = false }
}

import {
  for_each = var.zones
  to       = t.zone[each.key]
  id       = each.key
}

check "up" {
  data "t" "probe" {}
  assert {
    condition     = can(regex("^i", data.t.probe.id))
    error_message = "Down."
  }
}

output "all" {
  value = <<-EOT
    %{for id in t.host[*].id~} ${id} %{endfor} ${try(module.m["a"].out, null)}
  EOT
}
