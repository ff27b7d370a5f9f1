package command

import (
	"slices"
	"strings"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/compose/apply"
	"github.com/asctl/as/cmd/asctl/compose/driver"
)

var composeFlagNames = []string{
	"project-name", "profile", "env-file", "hostname", "port", "image", "volume", "provider", "balancer", "pool",
	"rename-from", "remove-orphans", "build", "skip-data-check",
}

// addComposeFlags adds the same flags to each verb that reads Compose files, so that one command line suits them all.
func addComposeFlags(c *call, f *driver.Flags) {
	flags := c.command.Flags()
	o := &f.Options
	flags.StringVarP(&f.Name, "project-name", "p", "",
		"Compose: the project's `name`, which is the namespace and the prefix of its volumes (default: as in Compose)")
	flags.StringArrayVar(&f.Profiles, "profile", nil,
		"Compose: activate the services of the profile `name`; may be repeated")
	flags.StringArrayVar(&f.EnvFiles, "env-file", nil,
		"Compose: read variables from `file` instead of .env; may be repeated")
	flags.StringArrayVar(&o.Hostnames, "hostname", nil,
		"Compose: put a service behind the pool, as `SERVICE=NAME[:PORT][/PATH]`; may be repeated")
	flags.StringArrayVar(&o.Ports, "port", nil,
		"Compose: add a port to a service's name, as `SERVICE=PORT`; may be repeated")
	flags.StringArrayVar(&o.Images, "image", nil, "Compose: set a service's image, as `SERVICE=IMAGE`; may be repeated")
	flags.BoolVar(&o.Build, "build", false, "Compose: also build the services that have both build and image")
	flags.StringArrayVar(&o.Volumes, "volume", nil,
		"Compose: mount a named volume at a path in the container, as `SERVICE:PATH=NAME`; may be repeated")
	flags.StringVar(&o.Provider, "provider", "", "Compose: the Docker provider's `name` (default "+apply.DefaultProvider+")")
	flags.StringVar(&o.Balancer, "balancer", "",
		"Compose: the `name` of the balancer for host names (default "+apply.DefaultBalancer+")")
	flags.StringVar(&o.Pool, "pool", "", "Compose: the `name` of the pool for host names (default "+apply.DefaultPool+")")
}

// addPlanFlags adds the further flags of the verbs that compare Compose files with what runs.
func addPlanFlags(c *call, f *driver.Flags) {
	flags := c.command.Flags()
	flags.StringVar(&f.RenameFrom, "rename-from", "",
		"Compose: confirm that the groups from files with this `name` are of this project")
	flags.BoolVar(&f.RemoveOrphans, "remove-orphans", false,
		"Compose: delete the services that the files no longer have, and keep their volumes")
	flags.StringArrayVar(&f.SkipDataCheck, "skip-data-check", nil,
		"Compose: apply the `service` even if it may start without its data; may be repeated")
	addRestoreFlags(c, &f.Restore)
}

// givenComposeFlag returns the name of one of the flags that the command line has, or "".
func givenComposeFlag(c *call) string {
	if i := slices.IndexFunc(composeFlagNames, c.command.Flags().Changed); i >= 0 {
		return composeFlagNames[i]
	}
	return ""
}

// composeInput returns the files if they are Compose files, and nil if they are manifests.
func composeInput(c *call, files []string, flags *driver.Flags) (*driver.Files, error) {
	if err := checkRestoreFlags(flags.Restore); err != nil {
		return nil, app.Usage(err)
	}
	in, err := driver.ReadIfCompose(c.App, files)
	if err != nil || in != nil {
		return in, err
	}
	if flag := givenComposeFlag(c); flag != "" {
		return nil, app.Usagef("--%s is only for Compose files, which have the key services", strings.TrimLeft(flag, "-"))
	}
	return nil, nil
}
