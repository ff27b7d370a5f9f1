// Package month looks for a sequence of ordinary commands, slips and accidents that breaks a promise of AS.
//
// A seed draws one node or three, a Compose project of two to five services, and the steps of steps_test.go. They run
// on three Docker engines, with restic and an S3 server. A fourth engine is the user's computer, which builds images.
// The test changes the cluster only with asctl, and judges by what containers, disks and visitors have. After each step
// it checks the promises:
//
//	P1  Data       A service runs with all that it has written, or does not run and says why. Nothing deletes that.
//	P2  Visitors   A host name leads only to its current service, and a service name never to another namespace.
//	P3  Ready      After "apply --wait", each service and task has the file's version, and each name connects.
//	               The table that ends a failed one says which services have a new version.
//	P4  One apply  After it, diff is empty and a second one changes nothing. A dry run refuses what it refuses.
//	P5  Recovery   Once a dead host is lost, each service without data runs again.
//	P6  Secrets    No output and no alert has a credential from .env, or of the repository.
//	P7  Backups    Each listed backup restores with its data, or a finding says that it does not. Taking one changes
//	               nothing that the service has.
//	P8  Tasks      Each task that was queued runs once, or a warning has said why not.
//
// # Exceptions
//
// A service may run without its earlier data only in these cases:
//
//   - The user has deleted the volume, or lists its path in disposablePaths.
//   - The user has restored the volume. It then has exactly what it had at the backup, and the rest is on some disk.
//   - The user has released the volume, or a forced drain has named it, and the service is on another host.
//   - The version has other mounts, another VOLUME or begins to scale, and a warning has named the volume. A restore
//     of the state needs no warning for that. A path keeps the announced volume when the edit is undone.
//   - Docker Compose has left the volume on a host that is silent, and a warning has named both.
//   - The path has no named volume, and the service has scaled ever since its image declares it.
//
// The paths of a prefix may lead to another service of the project only from an apply that adds, moves or removes the
// prefix until one that succeeds. After a failed apply, each path that was served is served, unless the files give it up
// or a host is silent.
//
// An apply during a volume's move is repeated after the move, and only then judged by P3 and P4.
//
// Half of the seeds begin with a build, and the others may get one. The flag -month.builds sets the share of the steps
// about builds, and DOCKER_BUILDKIT=0 chooses the classic builder. The build cache stays warm, so equal code gives an
// equal image. Three exceptions come with builds:
//
//   - A dry run builds nothing, and says so. It need not foresee a refusal after the push of another image than the
//     service has.
//   - After a restore of the state, or the loss of the only node's layers, an image may be missing until the next apply.
//     That brings only the images of the files, so a rollback may still fail.
//   - "docker image prune" spares the images that are not built, since no registry could bring them back.
//
// A refused edit breaks no promise. The user does what AS advises, or undoes it. Advice to confirm a loss or a
// rename is followed only after an edit, never after a slip.
//
// # Backups
//
// After a backup or a trial, the same containers run. Only one with a file in a volume whose method is stop may have
// restarted. An exclusive group keeps its place on a full host. It has the same host name while it has the same volumes,
// and that of the backup after a restore.
//
// A backup or a restore fails only after an accident. A restore may refuse --host and --keep-going, or ask for
// --run-command. It stops a service once, and the next apply runs the tasks. The dumps are by the project's own commands.
//
// The steps about empty starts, new clusters and deleted namespaces have a small project of their own. The backups of a
// volume that has started empty never push out the earlier ones, and a deleted kept volume does not come back with a
// later backup. A new cluster keeps the host names, and refuses an empty start each time. Members get the backups of a
// deleted namespace only after an admin has restored the project or the state.
//
// The step about a queue has one too: an RQ worker, its Redis, and a service that queues tasks while Redis is saved.
//
// No schedule starts a backup, so a seed is the same at night. The flag -month.backups sets the share of these steps, and
// -month.steps=0 -month.then='sharer,full host' takes just those two.
//
// # Releases
//
// Of two applies that overlap, the later one succeeds. The earlier exits with 1 and "superseded", unless it is equal, or
// each service had its version at the later one's first change. A killed one blocks nothing. No apply ends a running task, or
// stops the database under it. A deploy waits for a job in an instance, and a removed service stays for a protected task.
// No apply succeeds before a changed check has passed.
//
// A forgotten file that would cost backups is refused, and such an edit gets a warning. Each task and preDeploy runs again
// once its data is restored or emptied. Services with equal builds run one image. The flag -month.releases sets the share
// of these steps, and -month.then takes their names too.
//
// # Failures
//
// A run goes on after a broken promise. Its transcript has all files, commands and output, and is in var/month with
// the logs of the nodes. "make month SEED=N" draws the same steps again as long as AS responds in the same way; the
// timing and the choice of hosts may differ. Give each fault a test of its own, at the lowest level that shows it.
package month
