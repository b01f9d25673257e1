# Three web sites, each a call of the module ./site. Edit a title, and plan.

module "site" {
  source   = "./site"
  for_each = { shop = "Shop", blog = "Blog", docs = "Manual" }

  name  = each.key
  title = each.value
}

output "ports" {
  value = { for name, site in module.site : name => site.port }
}
