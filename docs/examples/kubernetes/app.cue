@extern(embed)

package shop

import (
	"encoding/json"
	"text/template"
	"pravo.dev/providers/hashicorp/kubernetes"
)

_page:           string @embed(file=index.html,type=text)
_serverTemplate: string @embed(file=server.conf.tmpl,type=text)

// A module: its inputs are the fields that begin with #.
#App: {
	#cluster:   kubernetes.#Provider
	#namespace: string
	#name:      string
	#replicas:  int
	#port:      int
	#wait:      bool

	let Metadata = {name: #name, namespace: #namespace}
	let Labels = {app: #name}

	files: #cluster.#Resource.kubernetes_config_map_v1 & {
		metadata: [Metadata]
		data: {
			"index.html": _page
			"server.conf": template.Execute(_serverTemplate, {port: #port})
			"app.json": json.Marshal({name: #name, features: ["search", "basket"]})
		}
	}

	deployment: #cluster.#Resource.kubernetes_deployment_v1 & {
		metadata: [Metadata]
		wait_for_rollout: #wait
		spec: [{
			replicas: "\(#replicas)"
			selector: [{match_labels: Labels}]
			template: [{
				metadata: [{labels: Labels}]
				spec: [{
					container: [{
						name:  #name
						image: "nginx:1.27"
						volume_mount: [{name: "files", mount_path: "/etc/nginx/conf.d"}]
					}]
					volume: [{name: "files", config_map: [{name: files.metadata[0].name}]}]
				}]
			}]
		}]
	}

	service: #cluster.#Resource.kubernetes_service_v1 & {
		metadata: [Metadata]
		spec: [{selector: Labels, port: [{port: 80, target_port: "\(#port)"}]}]
	}

	// Any object of the API can be written as a manifest, with the names that the API uses.
	budget: #cluster.#Resource.kubernetes_manifest & {
		manifest: {
			apiVersion: "policy/v1"
			kind:       "PodDisruptionBudget"
			metadata:   Metadata
			spec: {maxUnavailable: 1, selector: matchLabels: Labels}
		}
	}
}
