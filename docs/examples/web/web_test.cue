package web

import "pravo.dev/pravo"

$tests: site: pravo.#Test & {
	mock: random_integer: result:   20001
	override: "ports.blog": result: 20002
	runs: [{
		name: "each site gets its port"
		plan: summary: add: 8
		values: urls: value: {shop: "http://localhost:20001", blog: "http://localhost:20002"}
	}, {
		name: "prod has its own files"
		tags: env: "prod"
		values: index: filename: "out/prod/index.txt"
	}]
}
