variable "ports" {
  type    = list(number)
  default = [80, "443"]
}

variable "owners" {
  type    = map(string)
  default = { web = "shop", db = null }
}

variable "servers" {
  type = map(object({
    size  = optional(number, 1)
    disks = optional(list(object({ kind = optional(string, "ssd") })), [{}])
    extra = optional(any)
  }))
  default = { a = {}, b = { size = "2", disks = [], extra = true } }
}

variable "password" {
  default   = "open sesame"
  sensitive = true
}

variable "id" { type = string }
variable "ids" { type = list(string) }
variable "flag" { type = bool }
variable "pair" { type = object({ a = string, b = number }) }
