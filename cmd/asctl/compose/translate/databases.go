package translate

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"github.com/distribution/reference"
	"google.golang.org/protobuf/types/known/structpb"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/dumps"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// A service that runs a well-known image of PostgreSQL, MySQL, MariaDB, Redis or Valkey gets two defaults that its Compose
// files need not state. Its data directory gets a volume if no mount covers it, so that the data outlives the container. And it
// is backed up by a dump: scripts that export the data from the running server, and load it again. The dump is the default only
// if the files show that the scripts can log in. What the files set under x-as, their key for settings of AS, takes precedence.

// databaseImage describes the image of a database.
type databaseImage struct {
	database dumps.Database
	// servers are the commands for which its entry point initializes an empty volume.
	servers []string
	// logins are the environment variables of which the image needs one to initialize a volume. If any variable of obstacles is
	// set, the dump scripts cannot work.
	logins, obstacles []string
	// dataPath has the data, unless the variable dataVariable moves it.
	dataPath, dataVariable string
}

var (
	postgresImage = databaseImage{
		database:  dumps.Postgres,
		servers:   []string{"postgres"},
		logins:    []string{"POSTGRES_PASSWORD", "POSTGRES_HOST_AUTH_METHOD"},
		obstacles: []string{"POSTGRES_INITDB_WALDIR"},
		dataPath:  "/var/lib/postgresql/data", dataVariable: "PGDATA",
	}
	// The login of Redis is in its command, or in its configuration file.
	redisImage = databaseImage{database: dumps.Redis, servers: []string{"redis-server", "valkey-server"}, dataPath: "/data"}
)

// databaseImages has the known images by imageName.
var databaseImages = map[string]databaseImage{
	"library/postgres":      postgresImage,
	"pgvector/pgvector":     postgresImage,
	"ankane/pgvector":       postgresImage,
	"postgis/postgis":       postgresImage,
	"timescale/timescaledb": postgresImage,
	"library/redis":         redisImage,
	"valkey/valkey":         redisImage,
	"library/mysql": {
		database:  dumps.MySQL,
		servers:   []string{"mysqld"},
		logins:    []string{"MYSQL_ROOT_PASSWORD", "MYSQL_ALLOW_EMPTY_PASSWORD"},
		obstacles: []string{"MYSQL_RANDOM_ROOT_PASSWORD", "MYSQL_ONETIME_PASSWORD"},
		dataPath:  "/var/lib/mysql",
	},
	"library/mariadb": {
		database: dumps.MySQL,
		servers:  []string{"mariadbd", "mysqld"},
		logins: []string{
			"MARIADB_ROOT_PASSWORD", "MARIADB_ALLOW_EMPTY_ROOT_PASSWORD", "MYSQL_ROOT_PASSWORD", "MYSQL_ALLOW_EMPTY_PASSWORD",
		},
		obstacles: []string{"MARIADB_RANDOM_ROOT_PASSWORD", "MYSQL_RANDOM_ROOT_PASSWORD", "MARIADB_MASTER_HOST"},
		dataPath:  "/var/lib/mysql",
	},
}

// imageName returns the publisher and the name of an image, such as "library/redis". It omits the registry, so that the image
// is also recognized on a mirror. It is "" for an image that was pushed to the cluster.
func imageName(image string) string {
	named, err := reference.ParseNormalizedNamed(image)
	if err != nil || strings.HasPrefix(image, autoscaling.PushedImageDomain) {
		return ""
	}
	publisher, name := path.Split(named.Name())
	return path.Join(path.Base(publisher), name)
}

// Database has what follows from the image of a database. It is empty for any other.
type Database struct {
	// DataDirectory is where the server saves its data. It is "" if the files give that data up, or move it out of the image's
	// usual directory.
	DataDirectory string
	// GivesUpData reports that the Compose files accept the loss of the data, as with a tmpfs or x-as.disposablePaths.
	GivesUpData bool
	// IsPostgres reports that the service is a server of PostgreSQL.
	IsPostgres bool
	// DumpObstacle says why a Redis whose file names no backup method gets no dump, or is "".
	DumpObstacle string

	// dumpBackup is the policy of x-as with the image's defaults, or nil.
	dumpBackup *pb.BackupPolicy
	// needsVolume reports that no mount has DataDirectory.
	needsVolume bool
}

// translateDatabase gives a service with a known database image its data directory, and a dump as its backup method. It must run
// after finish, and after the queues of all services have been translated.
func (s *service) translateDatabase() {
	s.givenBackup = s.Group.Backup
	image, isKnown := databaseImages[imageName(s.Configuration.Image)]
	s.IsRedis = s.hasRedisName() || len(s.queueURLs) > 0
	switch {
	case s.Once:
	case image.database == dumps.Redis:
		s.Database = s.redisDefaults("")
	case isKnown && s.runsServer(image):
		s.Database = s.databaseIn(image.dataPath, s.variable(image.dataVariable))
		s.dumpBackup = s.sqlDump(image)
		s.IsPostgres = image.database == dumps.Postgres
	case s.IsRedis:
		s.dumpBackup, s.DumpObstacle = s.redisDump(nil, "its image is not the official one")
		// Workers use it as their Redis. The planner applies these defaults if it finds the image built like the official one.
		if len(s.queueURLs) > 0 {
			s.AsRedis = new(s.redisDefaults(s.hiddenLogin()))
		}
	}
	s.allowRedisDump()
	s.UseDefaultDump(s.Group.Exclusive)
	s.KeepDataDirectory(true)
}

// databaseIn returns the Database, still without a dump, of an image whose data directory is usual. moved is the directory that
// the service's settings name instead, or "".
func (s *service) databaseIn(usual, moved string) Database {
	hasUsual := func(outer string) bool {
		outer = path.Clean(outer)
		return autoscaling.PathContains(outer, usual) || versionedData.MatchString(outer)
	}
	isMounted := slices.ContainsFunc(s.mounts, func(m mount) bool { return hasUsual(m.target) })
	isInTmpfs := !isMounted && slices.ContainsFunc(s.tmpfsPaths, hasUsual)
	isGivenUp := s.scales() || s.Overlap == AnyOverlap || isInTmpfs || slices.ContainsFunc(s.x.disposablePaths, hasUsual)
	if isGivenUp || !autoscaling.PathContains(usual, path.Clean(cmp.Or(moved, usual))) {
		return Database{GivesUpData: isGivenUp}
	}
	return Database{DataDirectory: usual, needsVolume: !isMounted}
}

// KeepDataDirectory sets or removes dataPaths, the setting that gives DataDirectory a volume. It is set only if keep is true and
// no mount covers the directory. Changing it causes a deploy.
func (s *Service) KeepDataDirectory(keep bool) {
	settings := s.Configuration.GetProviderConfig().GetFields()
	delete(settings, "dataPaths")
	if keep && s.needsVolume && settings != nil {
		paths := []*structpb.Value{structpb.NewStringValue(s.DataDirectory)}
		settings["dataPaths"] = structpb.NewListValue(&structpb.ListValue{Values: paths})
	}
}

// PostgresDirectory returns where PostgreSQL has its data. It is "" if that is below the VOLUME of version 18 and later.
func PostgresDirectory(c *pb.Configuration, image *pb.ImageFacts) string {
	if chosen := c.GetEnv()[postgresImage.dataVariable]; chosen != "" {
		return path.Clean(chosen)
	}
	if slices.Contains(image.GetVolumes(), path.Dir(postgresImage.dataPath)) {
		return ""
	}
	return postgresImage.dataPath
}

// FitsRedis reports whether an image starts Redis or Valkey in their usual directory, as those do that are built on the
// official ones.
func FitsRedis(image *pb.ImageFacts) bool {
	return slices.Contains(redisImage.servers, image.Program) && path.Clean(image.WorkingDir) == redisImage.dataPath
}
