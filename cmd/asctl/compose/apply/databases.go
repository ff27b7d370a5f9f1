package apply

import (
	"github.com/asctl/as/cmd/asctl/compose/data"
	"github.com/asctl/as/cmd/asctl/compose/translate"
	"github.com/asctl/as/internal/autoscaling/dumps"
)

// AS gives a database a volume for its data directory even if the Compose files mount none, by listing the directory in the
// setting dataPaths. The translation decides that from the files alone. This file corrects it with what only the cluster knows:
// how the image is built, and what the service runs with now.

// recognizeRedis handles a service that workers use as the Redis of their task queue, but whose image has no known name. If the
// image is built like the official Redis, the service gets the same data directory, and is backed up by the same dump command.
// If the image could not be inspected, an earlier apply's decision stands, which shows in dataPaths or in a Redis dump.
func (p *planner) recognizeRedis(t *Turn) {
	if t.AsRedis == nil {
		return
	}
	image := p.image(t.ID)
	fits := len(data.DataPaths(t.ran)) > 0 || dumps.Of(t.had.GetBackup().GetDump()) == dumps.Redis
	if image != nil {
		fits = translate.FitsRedis(image)
	}
	hasVolume := len(data.Written(t.Configuration))+len(image.GetVolumes()) > 0
	switch {
	case fits:
		t.Database = *t.AsRedis
	case image != nil && !hasVolume && t.AsRedis.DataDirectory != "":
		p.warn("service %s has a queue, and loses its tasks with each container, since its image is not built like that of "+
			"Redis and has no VOLUME: mount a named volume at its data directory", t.Name)
	}
}

// deferDataDirectory takes a database's directory out of dataPaths until the service is deployed for another reason, since
// adding it restarts the database. There are two exceptions. A stored configuration that has dataPaths keeps them. And a Redis
// whose data is in no volume cannot wait, since it loses the data with its container.
func (p *planner) deferDataDirectory(t *Turn) {
	isUrgent := t.IsRedis && !p.factsOf(t).HasVolumeFor(t.DataDirectory)
	t.KeepDataDirectory(isUrgent || len(data.DataPaths(t.ran)) > 0)
}
