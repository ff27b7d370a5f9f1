package command

import (
	"context"
	"errors"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/changeset"
	"github.com/asctl/as/cmd/asctl/compose/apply"
	"github.com/asctl/as/cmd/asctl/compose/driver"
	"github.com/asctl/as/cmd/asctl/resource"
)

const applyHelp = `Manifests are YAML documents with kind, metadata {name, namespace, group, labels} and spec, which has the API's fields.
Their order does not matter. Before the first change, asctl checks the files, and the server each change by itself. It cannot
check all that depends on an earlier change, so an apply may fail halfway; it then names what it has not applied. A group
that is being deleted is refused; with --wait it is created again when it is gone.

What the manifests omit stays as it is, with a warning. --prune resets omitted fields, and deletes the other rules, tasks and hooks
of each group that has a document. It never resets the desired capacity, a pause, suspended processes or external names.

--wait waits for each group that the manifests contain, or whose configuration they contain. The exit code is 1 unless its running
refresh ends SUCCESSFUL and its desired capacity is in service, and also if it has the condition NOT_ROLLED_OUT. A version whose
refresh has failed is not tried again by apply, but by asctl group refresh. Only a failed preDeploy job runs again.

The hooks of a group that does not exist yet, in its spec.hooks or in documents of kind LifecycleHook, are created together with
the group, so that they hold its first instances, too. For a group that exists, spec.hooks and spec.paused are ignored.
A launch job that changes together with the group's version begins with the new version, so a rollback does not run it.

The desired capacity of a group that exists is not changed, since scaling controls it, unless the document has

  metadata:
    annotations:
      autoscaling/apply-desired: "true"

A file with the key services is a Compose file. Each service becomes a configuration and a group, in the namespace that has
the project's name unless you give -n. A service changes when those that it depends on are ready; --wait waits for all.
What the files omit returns to its default, and a deploy that has failed or was rolled back is tried again. A service that
the files no longer have stays, unless you give --remove-orphans. Give the same files and flags each time: --hostname SERVICE=,
--port SERVICE= and --volume SERVICE:PATH= remove what they have added. asctl convert prints the manifests.
A terminal shows one line for each service, and leaves out the notes that the last apply has shown. A log gets what has
changed, each service's result, and waits that last. --verbose adds each step.
After a failure, no further deploy begins. asctl follows those that it was waiting for, for at most five minutes or --timeout,
and ends with the version of each service.

If the files need a volume that has a backup and that no host has, nothing is applied. --restore fills each such volume
from its newest backup before its group starts, also one that was deleted or released. It waits for that, and then runs the
one-off services. It replaces no data of a host that responds. --timeout applies to each restore by itself. To start empty, run
asctl group release-volume.`

func applyVerb() verb {
	var files []string
	var prune bool
	var compose driver.Flags
	return verb{
		name: "apply", short: "Create or update the resources that manifests or Compose files describe",
		long: applyHelp,
		examples: []string{
			"apply -f web.yaml", "apply -f *.yaml --prune --wait", "apply -R -f manifests/ --dry-run",
			"apply -f compose.yaml --hostname web=shop.example.com --wait",
			"apply -f compose.yaml -f compose.as.yaml -p staging --env-file staging.env",
			"apply -f compose.yaml --restore --wait",
		},
		args: moreFiles(&files),
		setup: func(c *call) {
			addManifestFlags(c, &files)
			addPrune(c, &prune)
			addComposeFlags(c, &compose)
			addPlanFlags(c, &compose)
			c.command.Flags().BoolVar(&compose.Verbose, "verbose", false,
				"Compose: print each step of the deploys, and on a terminal also the build's output and all notes")
		},
		run: func(ctx context.Context, c *call) error {
			switch in, err := composeInput(c, files, &compose); {
			case err != nil:
				return err
			case in != nil:
				compose.Prune = c.command.Flags().Changed("prune")
				return driver.Apply(ctx, c.App, in, &compose)
			}
			documents, err := loadManifests(c, files, true)
			if err != nil {
				return err
			}
			return changeset.Apply(ctx, c.App, documents, prune, compose.Restore)
		},
	}
}

// addPrune adds the flag --prune.
func addPrune(c *call, prune *bool) {
	c.command.Flags().BoolVar(prune, "prune", false,
		"reset the fields that the manifests omit, and delete the other rules, tasks and hooks of their groups")
}

func addRestoreFlags(c *call, r *apply.Restore) {
	flags := c.command.Flags()
	flags.BoolVar(&r.IsWanted, "restore", false, "restore each volume that no host has, before its group starts")
	flags.StringVar(&r.FromCluster, "from-cluster", "", "with --restore, take only backups of the cluster with this `id`")
}

func checkRestoreFlags(r apply.Restore) error {
	if r.FromCluster != "" && !r.IsWanted {
		return errors.New("--from-cluster needs --restore")
	}
	return nil
}

func diffVerb() verb {
	var files []string
	var prune bool
	var compose driver.Flags
	return verb{
		name: "diff", short: "Show what apply would change",
		long: "Only the fields that the manifests set are compared, unless --prune is given. What the server would refuse is an error.\n" +
			"Exit codes: 0 no differences, 1 differences, above 1 an error (the usual codes, with 2 in place of 1).\n" +
			"Of Compose files, all fields are compared. A changed value of a secret shows as a changed name.",
		examples: []string{"diff -f web.yaml", "diff -f compose.yaml --hostname web=shop.example.com"},
		args:     moreFiles(&files),
		setup: func(c *call) {
			addManifestFlags(c, &files)
			addPrune(c, &prune)
			addComposeFlags(c, &compose)
			addPlanFlags(c, &compose)
		},
		check: formatIgnored,
		run: func(ctx context.Context, c *call) error {
			in, err := composeInput(c, files, &compose)
			switch {
			case err != nil:
			case in != nil:
				err = driver.Diff(ctx, c.App, in, &compose)
			default:
				err = diffManifests(ctx, c, files, prune, compose.Restore)
			}
			if app.ExitCode(err) == app.ExitError && !errors.Is(err, changeset.ErrDiffers) {
				return errors.Join(app.Exit{Code: changeset.ExitDiffFailed}, err)
			}
			return err
		},
	}
}

func diffManifests(ctx context.Context, c *call, files []string, prune bool, restore apply.Restore) error {
	documents, err := loadManifests(c, files, true)
	if err != nil {
		return err
	}
	return changeset.Diff(ctx, c.App, documents, prune, restore)
}

func deleteManifestsVerb() verb {
	var files []string
	var how resource.Deletion
	var compose driver.Flags
	return verb{
		name: "delete", short: "Delete the resources that manifests or Compose files describe",
		long: `Resources are deleted in the opposite order of apply. A group is deleted with its rules, tasks, hooks and notifications.
Configurations, metric sources and notification targets are deleted after their groups, so delete waits for these groups.
So is the jobGroup of a hook. Groups are deleted concurrently. But when delete waits, a group that is exclusive, or has service
names, shared volumes or hosts, stays until those that follow it in the manifests are gone. A resource that does not exist is
not an error.

The services of a Compose file are deleted in the opposite order of depends_on, with their secrets. Their volumes and the
namespace stay. The file's variables and bound files are not needed.`,
		examples: []string{"delete -f web.yaml --force", "delete -f compose.yaml -p staging --force"},
		args:     moreFiles(&files),
		setup: func(c *call) {
			addManifestFlags(c, &files)
			addDeletion(c, &how, "delete groups with instances, too, and terminate the instances even if protected")
			addComposeFlags(c, &compose)
		},
		check: func(*call) error { return checkDeletion(how) },
		run: func(ctx context.Context, c *call) error {
			switch in, err := composeInput(c, files, &compose); {
			case err != nil:
				return err
			case in != nil:
				return driver.Delete(ctx, c.App, in, &compose, how)
			}
			documents, err := loadManifests(c, files, true)
			if err != nil {
				return err
			}
			return changeset.Delete(ctx, c.App, documents, how)
		},
	}
}
