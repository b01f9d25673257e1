// A network, and one service in two regions. docs/cue/examples.md explains it.
package shop

import (
	"pravo.dev/pravo"
	"pravo.dev/providers/hashicorp/aws"
)

team:    *"web" | string @tag(team)
logDays: *14 | int       @tag(log_days,type=int)

// Credentials come from the environment, as for the AWS CLI.
_account: aws.#Provider & {
	$version: "~> 6.0"
	default_tags: [{tags: {Project: "shop", Team: team}}]
}
$europe: _account & {region: "eu-west-1"}
$america: _account & {region: "us-east-2"}

services: {
	europe: #Service & {$aws: $europe, service: "shop-europe", keepLogDays: logDays}
	america: #Service & {$aws: $america, service: "shop-america", keepLogDays: logDays}
}

subnetIDs: pravo.#Output & {value: {for zone, subnet in subnets {(zone): subnet.id}}}
roleARN: pravo.#Output & {value: services.europe.role.arn}
