package shop

import "pravo.dev/pravo"

$tests: shop: pravo.#Test & {
	mock: kubernetes_all_namespaces: namespaces: ["default", "team-red"]
	runs: [{
		name: "only a team gets a quota"
		environment: KUBECONFIG: "unused"
		plan: summary: add: 6
		values: quotas: "team-red": spec: [{hard: pods: "20"}]
	}]
}
