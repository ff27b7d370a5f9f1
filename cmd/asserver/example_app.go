package main

import (
	"log"

	"github.com/spf13/cobra"

	"github.com/asctl/as/internal/server/webapp"
)

func exampleAppCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "example-app",
		Short: "Run the small web application that the manifests of \"asctl example\" scale",
		Long: "example-app listens at AS_ADDRESS and PORT, which an instance gets from its provider. It responds with\n" +
			"AS_INSTANCE and VERSION. WORK is the CPU time of each request, 5ms by default. FAULT makes it a bad\n" +
			"version: exit, unready, errors or slow.",
		Args: cobra.NoArgs,
		Run: func(cmd *cobra.Command, _ []string) {
			// The last line is quoted as the application's, so it does not begin with "asserver:".
			if err := webapp.Run(cmd.Context(), nil); err != nil {
				log.Fatal(err)
			}
		},
	}
}
