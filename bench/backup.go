package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"

	"github.com/asctl/as/internal/providers/dockertest"
	"github.com/asctl/as/internal/providers/resticttest"
	"github.com/asctl/as/test/rig"
)

const backupGoal = "BACKUP"

const (
	// backupProject has a service that stops and starts immediately. No schedule interferes with a measurement.
	backupProject = `
name: default
services:
  app:
    image: busybox:1
    command: [sh, -c, "trap 'exit 0' TERM; httpd -f -h /etc & wait"]
    expose: [80]
    volumes: [data:/data]
    x-as: {group: {backup: {method: "${METHOD:-stop}", cron: 0 0 29 2 *}}}
  db:
    image: postgres:15
    environment: {POSTGRES_PASSWORD: bench}
    healthcheck: {test: pg_isready -h 127.0.0.1, interval: 5s}
    volumes: [rows:/var/lib/postgresql/data]
    x-as: {group: {backup: {cron: 0 0 29 2 *}}}
volumes: {data: {name: data}, rows: {name: rows}}`
	clusterFiles   = ".config/as/clusters/main"
	backupPassword = "password-of-the-benchmark"
	// noTrials keeps automatic trials from running beside a measurement.
	noTrials     = `sed -i 's/backup: {cron/backup: {try: false, cron/' compose.yaml`
	setUpBackups = `umask 077; echo "$1" >compose.yaml; echo "$2" >bucket.env
		mkdir -p ` + clusterFiles + `; echo ` + backupPassword + ` >` + clusterFiles + `/backup-password
		` + rig.ClusterUp + `root@10.0.0.11 --backup-to "$3/ours" --backup-credentials bucket.env
		printf '%s\n' "$2" "RESTIC_REPOSITORY=$3/plain" RESTIC_PASSWORD=bench | ssh 10.0.0.11 'cat >restic.env'
		asctl apply --wait -f compose.yaml`
	plainRestic = `env $(cat restic.env) restic --quiet `
	inDatabase  = `docker exec $(docker ps -q --filter volume=rows) `
	// fillDatabase writes $1 new rows of 1 kB, which compress well, as text does.
	fillDatabase = inDatabase + `psql -U postgres -v ON_ERROR_STOP=1 -c "DROP TABLE IF EXISTS notes;
		CREATE UNLOGGED TABLE notes AS SELECT n, repeat(encode(sha512(float8send(random())), 'hex'), 8)
		FROM generate_series(1, $1) n" -c 'VACUUM ANALYZE notes'`
	changeVolume = `head -c 10MB /dev/urandom >/var/lib/docker/volumes/data/_data/changes`
	// startVisits notes the time of each response that the database's container gets from the service.
	startVisits = inDatabase + `sh -c 'touch /visiting
		while [ -e /visiting ]; do
			if timeout 1 wget -qO /dev/null http://app/group; then cat /proc/uptime; fi
			sleep 0.1
		done >/visits 2>/dev/null &
		sleep 1; [ -s /visits ]'`
	// longestGap waits for the service, ends the visits, and prints the longest time between two in milliseconds.
	longestGap = inDatabase + `timeout 60 sh -c 'until wget -qO /dev/null http://app/group 2>/dev/null; do sleep 0.1; done
		sleep 2; rm /visiting; cat /visits' >visits
		awk 'NR > 1 && $1 - last > gap {gap = $1 - last} {last = $1} END {print gap * 1000}' visits`
)

// backupBench is one host, which is also the node, with a project and a bucket.
type backupBench struct {
	rigScripts
	network   *rig.Rig
	you, host *rig.Machine
	bucket    *resticttest.Server
}

// measureBackups compares backups with plain restic on their host. The ratio should be at most 1.3 for a volume and 1.5
// for a dump, the downtime 10 s and the memory 64 MiB. A trial should take at most 1.2 times as long as a restore.
// It runs only if it is named, like measureClusterUp.
func measureBackups(ctx context.Context, o options, _ string, r *report) error {
	if !o.only[backupGoal] && !o.only[backupRequestsGoal] {
		return nil
	}
	var ours, earlier backupBench
	defer ours.close()
	defer earlier.close()
	if err := ours.start(ctx, o); err != nil {
		return err
	}
	versions := []*backupBench{&ours}
	if o.before != "" {
		o.asserver = o.before
		if err := earlier.start(ctx, o); err != nil {
			return err
		}
		versions = append(versions, &earlier)
	}
	var rows []row
	if o.only[backupGoal] {
		rows = append(ours.measure(ctx, o), compareDowntimes(ctx, o, versions))
	}
	if o.only[backupRequestsGoal] {
		rows = append(rows, compareRequests(ctx, versions))
	}
	if err := errors.Join(ours.err, earlier.err); err != nil {
		return err
	}
	for _, figure := range rows {
		r.add(figure)
	}
	return nil
}

func (b *backupBench) start(ctx context.Context, o options) (err error) {
	b.network, err = rig.Start(ctx, o.rigBinaries())
	if err != nil {
		return err
	}
	if err := pushBackupImages(ctx, b.network); err != nil {
		return err
	}
	hosts, err := b.network.BootHosts(ctx, 1)
	if err != nil {
		return err
	}
	b.you = b.network.You
	b.host = hosts[0]
	b.bucket, err = resticttest.New(resticttest.Options{
		Address: b.network.Services.Address + ":0", Network: "/proc/" + b.network.Services.PID + "/ns/net",
	})
	if err != nil {
		return err
	}
	b.run(ctx, b.you, setUpBackups, backupProject, strings.Join(resticttest.Credentials(), "\n"), b.bucket.Location())
	return b.err
}

func (b *backupBench) close() {
	if b.bucket != nil {
		b.bucket.Close()
	}
	if b.network != nil {
		b.network.Close()
	}
}

func (o options) backupMegabytes() int {
	if o.short {
		return 20
	}
	return o.backupMB
}

func pushBackupImages(ctx context.Context, network *rig.Rig) error {
	files, err := dockertest.ResticArchive()
	if err != nil {
		return err
	}
	if err := network.PushArchive(ctx, resticttest.Image, `{"Env": ["PATH=/usr/bin:/bin"]}`, files); err != nil {
		return err
	}
	return network.PushOfficial(ctx, "busybox:1", "postgres:15")
}

// measure writes new random data before each comparison, so that no repository has any of it.
func (b *backupBench) measure(ctx context.Context, o options) []row {
	megabytes := o.backupMegabytes()
	size := fmt.Sprint(megabytes, "MB")
	files := row{Goal: backupGoal, What: "backup of " + size + " with files, beside restic", Unit: "ms"}
	stop := row{Goal: backupGoal, What: "backup of " + size + " with stop, beside restic", Unit: "ms"}
	dump := row{Goal: backupGoal, What: "dump of " + size + ", beside pg_dump | restic", Unit: "ms"}
	trial := row{Goal: backupGoal, What: "trial of that dump, beside its restore", Unit: "ms"}
	memory := row{Goal: backupGoal, What: "the node's peak memory, above that before the first backup", Unit: "MiB"}
	compareVolume := func(took *row, method string) {
		b.run(ctx, b.you, "METHOD=$1 asctl apply --wait -f compose.yaml", method)
		b.run(ctx, b.host, fillVolume, size)
		b.compare(ctx, took, "data", plainRestic+"backup /var/lib/docker/volumes/data/_data")
	}
	b.run(ctx, b.you, noTrials)
	before := b.nodeMiB(ctx, b.host, "VmRSS")
	for range o.repeat {
		b.run(ctx, b.host, nodeFiles+"echo 5 >clear_refs") // resets the peak
		compareVolume(&files, "files")
		compareVolume(&stop, "stop")
		b.run(ctx, b.host, fillDatabase, strconv.Itoa(megabytes*1000))
		b.compare(ctx, &dump, "rows", plainRestic+"backup --stdin-from-command -- "+inDatabase+"pg_dump -U postgres")
		memory.OurRuns = append(memory.OurRuns, b.nodeMiB(ctx, b.host, "VmHWM")-before)
	}
	for range o.repeat {
		trial.OurRuns = append(trial.OurRuns, b.time(ctx, b.you, "asctl volume try rows"))
		trial.Peers = append(trial.Peers, b.time(ctx, b.you, "asctl volume restore rows --yes --wait"))
		b.run(ctx, b.you, `asctl volume delete --yes $(ssh 10.0.0.11 docker volume ls -q --filter name=^rows-before-)`)
	}
	return []row{files, stop, dump, trial, memory}
}

// compareDowntimes gives each version a saved volume of the same size, and then stops them in turn.
func compareDowntimes(ctx context.Context, o options, versions []*backupBench) row {
	for _, b := range versions[1:] { // ours has one
		b.run(ctx, b.host, fillVolume, fmt.Sprint(o.backupMegabytes(), "MB"))
		b.run(ctx, b.you, "asctl volume backup data")
	}
	var runs [2][]float64
	for range o.repeat {
		for n, b := range versions {
			runs[n] = append(runs[n], b.downtime(ctx))
		}
	}
	const what = "downtime with stop, after 10MB of changes"
	return row{Goal: backupGoal, What: what, Unit: "ms", OurRuns: runs[0], Peers: runs[1]}
}

// compare adds a run of the plain script, into a new repository, and one of the volume's backup.
func (b *backupBench) compare(ctx context.Context, took *row, volume, plain string) {
	b.run(ctx, b.host, plainRestic+"init; sync")
	took.Peers = append(took.Peers, b.time(ctx, b.host, plain))
	b.err = errors.Join(b.err, os.RemoveAll(b.bucket.Path("plain")))
	took.OurRuns = append(took.OurRuns, b.time(ctx, b.you, "asctl volume backup $1", volume))
}

// downtime returns for how many milliseconds the service does not respond at its name during a backup.
func (b *backupBench) downtime(ctx context.Context) float64 {
	b.run(ctx, b.you, "asctl apply --wait -f compose.yaml") // the last backup has stopped it
	b.run(ctx, b.host, changeVolume)
	b.run(ctx, b.host, startVisits)
	b.run(ctx, b.you, "asctl volume backup data")
	gap, err := strconv.ParseFloat(b.run(ctx, b.host, longestGap), 64)
	if b.err == nil && err != nil {
		b.err = fmt.Errorf("read the downtime: %w", err)
	}
	return gap
}
