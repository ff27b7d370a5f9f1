package autoscalingv1

import _ "embed"

// OpenAPI describes the REST API: an OpenAPI 2.0 document in JSON, with the field names in lowerCamelCase.
//
//go:embed openapi.json
var OpenAPI []byte

// OpenAPI3 is the same description as an OpenAPI 3.0 document, with the API's authentication.
//
//go:embed openapi.v3.json
var OpenAPI3 []byte
