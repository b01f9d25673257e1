@extern(embed)

package shop

import (
	"encoding/json"
	"text/template"
	"pravo.dev/providers/hashicorp/aws"
)

_trustPolicy:    string @embed(file=trust.json,type=text)
_configTemplate: string @embed(file=service.conf.tmpl,type=text)

// A module: its inputs are the fields that begin with #.
#Service: {
	#aws:     aws.#Provider
	#name:    string
	#logDays: int

	logs: #aws.#Resource.aws_cloudwatch_log_group & {
		name:              "/shop/\(#name)"
		retention_in_days: #logDays
	}

	role: #aws.#Resource.aws_iam_role & {
		name:               #name
		assume_role_policy: _trustPolicy
	}

	access: #aws.#Resource.aws_iam_role_policy & {
		name:   "write-logs"
		"role": role.id
		policy: json.Marshal({
			Version: "2012-10-17"
			Statement: [{Effect: "Allow", Action: "logs:PutLogEvents", Resource: "\(logs.arn):*"}]
		})
	}

	config: #aws.#Resource.aws_ssm_parameter & {
		name: "/shop/\(#name)/config"
		type: "String"
		insecure_value: template.Execute(_configTemplate, {name: #name, roleARN: role.arn})
	}
}
