// Command openapi3 converts the API's OpenAPI 2.0 document on standard input to OpenAPI 3.0, and adds its authentication.
// It runs at generation time, so that the converter is in no binary.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"os"

	"github.com/getkin/kin-openapi/openapi2"
	"github.com/getkin/kin-openapi/openapi2conv"
	"github.com/getkin/kin-openapi/openapi3"
)

func main() {
	if err := convert(os.Stdin, os.Stdout); err != nil {
		log.Fatal(err)
	}
}

func convert(in io.Reader, out io.Writer) error {
	var v2 openapi2.T
	if err := json.NewDecoder(in).Decode(&v2); err != nil {
		return fmt.Errorf("read OpenAPI 2.0: %w", err)
	}
	v3, err := openapi2conv.ToV3(&v2)
	if err != nil {
		return fmt.Errorf("convert: %w", err)
	}
	v3.Components.SecuritySchemes = openapi3.SecuritySchemes{"token": {Value: &openapi3.SecurityScheme{
		Type: "http", Scheme: "bearer",
		Description: "A token of `asctl token create`, or of an OpenID Connect issuer that the nodes trust. " +
			"A caller with a client certificate needs none, nor does any caller of a cluster without access control.",
	}}}
	v3.Security = openapi3.SecurityRequirements{{"token": {}}, {}}
	if err := v3.Validate(context.Background()); err != nil {
		return fmt.Errorf("the result is not valid OpenAPI 3.0: %w", err)
	}
	encoder := json.NewEncoder(out)
	encoder.SetIndent("", "  ")
	return encoder.Encode(v3)
}
