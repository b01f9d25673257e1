variable "name" { default = "blog" }

resource "t" "zone" {
  lifecycle { create_before_destroy = true }
}
