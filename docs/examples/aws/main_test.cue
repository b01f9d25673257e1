package shop

import "pravo.dev/pravo"

$tests: shop: pravo.#Test & {
	mock: aws_availability_zones: names: ["north", "south"]
	runs: [{
		name: "each zone gets a subnet"
		plan: summary: add: 13
		values: subnets: south: cidr_block: "10.20.1.0/24"
	}, {
		name: "the retention changes only the logs"
		tags: log_days: 30
		plan: summary: {add: 0, change: 2, destroy: 0}
	}]
}
