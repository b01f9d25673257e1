package shop

vpc: $europe.#Resource.aws_vpc & {
	cidr_block: "10.20.0.0/16"
	tags: Name: "shop"
}

zones: $europe.#Data.aws_availability_zones & {state: "available"}

// One subnet in each zone that the data source finds.
subnets: {
	for index, zone in zones.names {
		(zone): $europe.#Resource.aws_subnet & {
			vpc_id:            vpc.id
			availability_zone: zone
			cidr_block:        "10.20.\(index).0/24"
		}
	}
}

firewall: $europe.#Resource.aws_security_group & {
	name:   "shop-web"
	vpc_id: vpc.id
}

https: $europe.#Resource.aws_vpc_security_group_ingress_rule & {
	security_group_id: firewall.id
	ip_protocol:       "tcp"
	from_port:         443
	to_port:           443
	cidr_ipv4:         vpc.cidr_block
}
