# One web site: a port, the configuration of its server, and a page.

variable "name" {
  type = string
}

variable "title" {
  type = string
}

resource "random_integer" "port" {
  min = 20000
  max = 29999
}

resource "local_file" "server" {
  filename = "out/${var.name}.conf"
  content  = "listen ${random_integer.port.result};"
}

resource "local_file" "page" {
  filename = "out/${var.name}.html"
  content  = var.title
}

output "port" {
  value = random_integer.port.result
}
