package apply_test

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/asctl/as/cmd/asctl/compose/apply"
	"github.com/asctl/as/cmd/asctl/compose/data"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const (
	dbGroup     = "namespaces/shop/groups/db"
	workerOfURL = `, app: {image: a, command: rq worker, environment: {RQ_REDIS_URL: "%s"}, x-as: {queue: {}}}`
)

var likeRedis = &pb.ImageFacts{WorkingDir: "/data", Program: "redis-server"}

// withRedisFile returns the keys of a Redis with a configuration file, and the end of a project that declares it.
func withRedisFile(text string) string {
	return "image: redis:8, command: redis-server /redis.conf, configs: [redis.conf]}}\n" +
		"configs: {redis.conf: {content: " + strconv.Quote(text)
}

// runAsReleased makes db a service in use whose configuration has no dataPaths. It has a kept volume at the path, if any.
func (w *world) runAsReleased(keys, keptPath string) {
	w.run("db: {" + keys + "}")
	delete(w.Configurations["db"].ProviderConfig.Fields, "dataPaths")
	w.Groups["db"].Counts = &pb.Group_Counts{InService: new(int32(1))}
	if keptPath != "" {
		w.Volumes = &pb.ListVolumesResponse{Volumes: []*pb.Volume{{
			Id: "v1", KeptPath: keptPath, Mount: &pb.Volume_Mount{Group: dbGroup, Path: keptPath},
			Users: []*pb.Volume_User{{Group: dbGroup}},
		}}}
	}
}

func TestAKnownDatabaseKeepsItsDirectory(t *testing.T) {
	for keys, want := range map[string]string{
		"image: redis:8":                       "/data",
		"image: valkey/valkey:9":               "/data",
		"image: redis:8, entrypoint: start.sh": "/data",
		"image: pgvector/pgvector":             "/var/lib/postgresql/data",
		withRedisFile("dir ./"):                "/data",

		"image: redis:8, tmpfs: /tmp": "/data",

		"image: redis:8, tmpfs: '/data:size=1m'":                  "",
		"image: redis:8, volumes: [{type: tmpfs, target: /data}]": "",
		"image: team/redis":                                   "",
		"image: redis:8, volumes: [rows:/data]":               "",
		"image: redis:8, scale: 2":                            "",
		"image: redis:8, x-as: {once: true}":                  "",
		"image: redis:8, x-as: {disposablePaths: [/data]}":    "",
		"image: redis:8, x-as: {group: {exclusive: false}}":   "",
		`image: redis:8, command: --save ""`:                  "",
		withRedisFile(`save ""`):                              "",
		postgres + ", volumes: [rows:/var/lib/postgresql]":    "",
		postgres + ", volumes: [rows:/var/lib/postgresql/18]": "",
	} {
		db := newWorld(t).plan("db: {" + keys + "}").Turn("db")
		if got := strings.Join(data.DataPaths(db.Configuration), " "); got != want {
			t.Errorf("%s: dataPaths has %q, want %q", keys, got, want)
		}
	}
}

func TestARedisWithAConfigurationFileIsDumped(t *testing.T) {
	for text, want := range map[string]string{
		"# include other.conf\nrequirepass word\ndir ./": "dump",
		"Include other.conf":                             "",
		"dir /rows":                                      "",
		`save ""`:                                        "none",
	} {
		db := newWorld(t).plan("db: {" + withRedisFile(text) + "}").Turn("db")
		if got := db.Group.Backup.GetMethod(); got != want {
			t.Errorf("%q: the method is %q, want %q", text, got, want)
		}
	}
}

func TestTheRedisOfAQueueGetsItsDefaultsIfItsImageFits(t *testing.T) {
	for _, c := range []struct {
		keys, url     string
		image         *pb.ImageFacts
		want, warning string
	}{
		{"", "redis://db", likeRedis, "[/data] dump", ""},
		{", command: --requirepass word", "redis://:word@db", likeRedis, "[/data] dump", ""},
		{"", "redis://:word@db", likeRedis, "[/data] ", "does not show the login"},
		{"", "redis://db:7000", likeRedis, "[/data] ", "does not show the login"},
		{"", "redis://db", &pb.ImageFacts{WorkingDir: "/data", Program: "dragonfly"}, "[] ", "loses its tasks"},
		{"", "redis://db", &pb.ImageFacts{Volumes: []string{"/store"}}, "[] ", "each backup stops service db"},
	} {
		w := newWorldWithBackups(t)
		w.Images["db"] = c.image
		p := w.plan("db: {image: shop-redis" + c.keys + "}" + fmt.Sprintf(workerOfURL, c.url))
		db := p.Turn("db")
		if got := fmt.Sprint(data.DataPaths(db.Configuration), " ", db.Group.Backup.GetMethod()); got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
		w.want(p.Warnings, c.warning)
	}
}

func TestADatabaseWithItsVolumeIsNotRestartedForDataPaths(t *testing.T) {
	for keys, keptPath := range map[string]string{"image: redis:7": "/data", postgres: "/var/lib/postgresql"} {
		w := newWorld(t)
		w.Images["db"].Volumes = []string{keptPath}
		w.runAsReleased(keys, keptPath)
		p := w.plan("db: {" + keys + "}")
		w.want(p.Refusals, "")
		if w.Deploys(p.Turn("db").Service) {
			t.Errorf("%s is deployed", keys)
		}
		next := w.plan("db: {" + keys + ", hostname: other}").Turn("db")
		if len(data.DataPaths(next.Configuration)) == 0 {
			t.Errorf("the next version of %s has no dataPaths", keys)
		}
	}
}

func TestAStartWithoutDataIsRefused(t *testing.T) {
	const (
		redis7, redis8 = "image: redis:7", "image: redis:8"
		appends        = ", command: --appendonly yes"
		savesNothing   = `, command: --save ""`
		named          = ", volumes: [rows:/data]"
		postgres17     = "image: postgres:17, environment: {PGDATA: /data/pg}"
		postgres18     = "image: postgres:18, environment: {PGDATA: /data/pg}"
		byVariable     = ", command: [sh, -c, 'exec redis-server --appendonly $$AOF'], environment: {AOF: '%s'}"
		usual          = ", volumes: [rows:/var/lib/postgresql/data]"
		withPGDATA     = "image: postgres:17, environment: {PGDATA: %s}"
		usual17        = "image: postgres:17" + usual
	)
	// Each former image declares /data, unless it is redis:8.
	for name, c := range map[string]struct{ was, next, declared, refusal string }{
		"data in the container":  {redis8, redis8, "", "is in no volume yet"},
		"and a new volume":       {redis8, redis8 + named, "", "is in no volume yet"},
		"and gives it up":        {redis8, redis8 + ", x-as: {disposablePaths: [/data]}", "", ""},
		"and has saved nothing":  {redis8 + savesNothing, redis8, "", ""},
		"from Redis 7 to 8":      {redis7, redis8, "", ""},
		"and saves nothing":      {redis7 + savesNothing, redis8 + savesNothing, "", ""},
		"appends":                {redis7, redis7 + appends, "/data", "ignore its snapshot"},
		"appends by its file":    {redis7, withRedisFile("appendonly yes"), "", "ignore its snapshot"},
		"appends by a script":    {redis7, redis7 + ", command: [sh, -c, 'a; redis-server --appendonly yes']", "", "its snapshot"},
		"appends already":        {redis7 + appends, withRedisFile("appendonly yes"), "", ""},
		"appends without a file": {redis7 + savesNothing, redis7 + appends, "/data", ""},
		"appends to a cache":     {redis7, redis7 + appends + ", x-as: {disposablePaths: [/data]}", "/data", ""},
		"may have appended":      {redis7, redis7 + appends, "/data", "skip this check"},
		"ends appending":         {redis7 + appends + ` --save ""`, redis7, "/data", "redis-cli save"},
		"and has snapshots":      {redis7 + appends, redis7, "/data", ""},
		"and ends saving":        {redis7 + appends + ` --save ""`, redis7 + savesNothing, "/data", ""},
		"has a tmpfs":            {redis8 + ", tmpfs: /data", redis8 + ", tmpfs: /data" + appends, "", ""},
		"had a tmpfs":            {redis8 + ", read_only: true, tmpfs: /data", redis8 + ", read_only: true", "", ""},
		"appends by a variable":  {redis7 + fmt.Sprintf(byVariable, "no"), redis7 + fmt.Sprintf(byVariable, "yes"), "/data", "its snapshot"},
		"renames its snapshot":   {redis7, redis7 + ", command: --dbfilename b.rdb", "/data", "another file"},
		"names its snapshot":     {redis7, redis7 + ", command: --dbfilename dump.rdb", "/data", ""},
		"renames its log":        {redis7 + appends, redis7 + appends + " --appenddirname aof", "/data", "another file"},
		"renames an unread file": {redis7 + appends, redis7 + appends + " --dbfilename b.rdb", "/data", ""},
		"PGDATA moves":           {postgres17 + named, fmt.Sprintf(withPGDATA, "/data/new") + named, "/data", "PGDATA"},
		"PGDATA begins":          {usual17, fmt.Sprintf(withPGDATA, "/var/lib/postgresql/data/a") + usual, "/data", "PGDATA"},
		"PGDATA is the usual":    {usual17, fmt.Sprintf(withPGDATA, "/var/lib/postgresql/data/") + usual, "/data", ""},
		"PGDATA takes its mount": {postgres17 + named, fmt.Sprintf(withPGDATA, "/store/pg") + ", volumes: [rows:/store]", "/data", ""},
		"PGDATA of a client":     {"image: a" + named, "image: a, environment: {PGDATA: /a}" + named, "/data", ""},
		"a new major version":    {"image: postgres:17" + named, "image: postgres:18" + named, "/store", "load the dump"},
		"PGDATA stays":           {postgres17 + named, postgres18 + named, "/store", ""},
		"a VOLUME vanishes":      {"image: a", "image: b", "", "mount v1:/data"},
		"and may overlap":        {"image: a", "image: b, x-as: {group: {exclusive: false}}", "", ""},
		"a kept VOLUME moves":    {"image: a", "image: b", "/store", "no longer declares /data"},
		"a named VOLUME moves":   {"image: a" + named, "image: b" + named, "/store", "mount volume shop_rows at /store"},
		"and its mount, too":     {"image: a" + named, "image: b, volumes: [rows:/store]", "/store", ""},
		"a second VOLUME":        {"image: a" + named, "image: b" + named, "/data /logs", ""},
		"a named one vanishes":   {"image: a" + named, "image: b" + named, "", ""},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			keptPath := "/data"
			if strings.HasPrefix(c.was, redis8) || strings.Contains(c.was, "volumes:") {
				keptPath = ""
			}
			w.runAsReleased(c.was, keptPath)
			w.FormerImages = map[string]*pb.ImageFacts{"db": {Volumes: []string{"/data"}}}
			w.Images["db"].Volumes = strings.Fields(c.declared)
			w.want(w.plan("db: {"+c.next+"}").Refusals, c.refusal)
			w.request.SkipDataCheck = []string{"db"}
			w.want(w.plan("db: {"+c.next+"}").Refusals, "")
		})
	}
}

func TestTheDataCheckComparesWithTheVersionThatRunsAfterARollback(t *testing.T) {
	const appends = "db: {image: redis:7, command: --appendonly yes}"
	w := newWorld(t)
	w.runAsReleased("image: redis:7", "/data")
	running := w.Configurations["db"]
	w.run(appends)
	w.Launched = map[string]*pb.Configuration{"db": running}
	w.want(w.plan(appends).Refusals, "ignore its snapshot")
	w.want(w.plan("db: {image: redis:7}").Refusals, "")
}

func TestTheDataCheckReadsTheSecretsOfTheFiles(t *testing.T) {
	for _, keys := range []string{
		"command: [sh, -c, 'exec redis-server --appendonly $$AOF'], environment: {AOF: '${AOF}'}",
		"command: [sh, -c, 'exec redis-server $$FLAGS'], environment: {FLAGS: '--appendonly ${AOF}'}",
		"command: redis-server /redis.conf, configs: [redis.conf]}}\nconfigs: {redis.conf: {content: 'appendonly ${AOF}'",
	} {
		service := "db: {image: redis:7, volumes: [rows:/data], " + keys + "}"
		w := newWorld(t)
		use := func(value string) {
			w.environment = []string{"AOF=" + value}
			w.Secrets = map[string]apply.Secret{w.translate(service).Services[0].Secrets[0].ID: {ID: "with-" + value}}
		}
		run := func() {
			w.run(service)
			w.Configurations["db"] = w.plan(service).Turn("db").ConfigurationWith(w.SecretID)
		}
		use("no")
		run()
		w.want(w.plan(service).Refusals, "")
		use("yes")
		w.want(w.plan(service).Refusals, "ignore its snapshot")
		run()
		w.want(w.plan(service).Refusals, "")
	}
}

func TestTheCommandsThatSaveARedisUseThePortOnWhichItRuns(t *testing.T) {
	const (
		onPort  = "image: redis:8, command: --port 7000"
		appends = onPort + ` --appendonly yes --save ""`
	)
	for _, c := range []struct{ was, keptPath, next, want string }{
		{onPort, "", onPort, "$c redis-cli -p 7000 save"},
		{onPort, "", "image: redis:8, command: --port 7001", "$c redis-cli -p 7000 save"},
		{onPort + " --tls-port 7001", "", onPort, "$c redis-cli -p 7000 save"},
		{"image: redis:8", "", onPort, "$c redis-cli save"},
		{withRedisFile("port 7000"), "", onPort, "$c redis-cli -p 7000 save"},
		{"image: redis:8, command: [sh, -c, 'a; redis-server --port 7000']", "", onPort, "$c redis-cli -p 7000 save"},
		{onPort, "/data", appends, "-- redis-cli -p 7000 config set appendonly yes\n  and go on once redis-cli -p 7000 info"},
		{appends, "/data", onPort, "-- redis-cli -p 7000 save"},
	} {
		w := newWorld(t)
		w.runAsReleased(c.was, c.keptPath)
		w.want(w.plan("db: {"+c.next+"}").Refusals, c.want)
	}
}

func TestTheRefusalOfARedisNamesTheVolumeThatItHasLeft(t *testing.T) {
	w := newWorld(t)
	w.runAsReleased("image: redis:8", "/data")
	left := w.Volumes.Volumes[0]
	left.Groups = []string{dbGroup}
	left.Users = nil
	w.want(w.plan("db: {image: redis:8}").Refusals, "mount v1:/data")
}

func TestTheDefaultDumpOfRedisMayReadTheServersFiles(t *testing.T) {
	const confined = "image: valkey/valkey:9, cap_drop: [ALL], cap_add: [SETUID]"
	for keys, want := range map[string]string{
		confined:                   "[DAC_OVERRIDE SETUID]",
		confined + ", user: '0:0'": "[DAC_OVERRIDE SETUID]",
		"image: redis:6, cap_drop: [DAC_OVERRIDE]": "[DAC_OVERRIDE]",

		confined + ", user: valkey":        "[SETUID]",
		confined + ", scale: 2":            "[SETUID]",
		confined + `, command: --save ""`:  "[SETUID]",
		"image: redis:6, cap_drop: [KILL]": "[]",
		postgres + ", cap_drop: [ALL]":     "[]",
	} {
		db := newWorld(t).plan("db: {" + keys + "}").Turn("db")
		if got := fmt.Sprint(db.Configuration.ProviderConfig.Fields["capAdd"].GetListValue().AsSlice()); got != want {
			t.Errorf("%s: capAdd is %s, want %s", keys, got, want)
		}
	}
}

func TestTheEarlierFilesUndoAFirstConfinementThatWasRolledBack(t *testing.T) {
	for _, image := range []string{"image: a", "image: redis:7"} {
		w := newWorld(t)
		w.runAsReleased(image, "/data")
		released := w.Configurations["db"]
		earlier := "db: {" + image + ", read_only: true}"
		failed := "db: {" + image + ", read_only: true, hostname: other}"
		w.run(failed)
		w.Launched = map[string]*pb.Configuration{"db": released}
		w.want(w.plan(failed).Notes, "from this version on")
		back := w.plan(earlier)
		w.want(back.Warnings, "runs without its read_only")
		if back.Turn("db").Configuration.ProviderConfig.Fields["readOnly"] != nil {
			t.Errorf("%s is confined again", image)
		}
	}
}

func TestAnExternalVolumeMustExist(t *testing.T) {
	const service = "db: {image: a, volumes: [old:/data]"
	w := newWorld(t)
	w.want(w.plan(service+"}").Refusals, "--skip-data-check db")
	several := w.plan(service + ", scale: 2}")
	w.want(several.Refusals, "")
	w.want(several.Warnings, "external volume old was not found")

	w.HostVolumes = []*pb.Volume{{Id: "old"}}
	w.want(w.plan(service+"}").Refusals, "")
	w.request.SkipDataCheck = []string{"bd"}
	w.want(w.plan(service+"}").Refusals, "names bd, which is no active service")

	backup := rowsOf("c1")
	backup.Volume = "old"
	w = lacking(t, backup)
	w.request.Restore.IsWanted = true
	w.want(w.plan(service+"}").Refusals, "")
}
