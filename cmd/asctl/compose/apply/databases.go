package apply

import (
	"github.com/asctl/as/cmd/asctl/compose/data"
	"github.com/asctl/as/cmd/asctl/compose/translate"
	"github.com/asctl/as/internal/autoscaling/dumps"
)

// recognizeRedis handles a service that holds a queue, but whose image has no known name. If the image is built like the official
// Redis, the service gets that one's data directory and backup dump. If the image could not be inspected, the service counts as
// Redis only if it already has dataPaths or a Redis dump.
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

// deferDataDirectory keeps a database's directory out of dataPaths until its next deploy, since adding it causes a restart.
// It stays in if the stored configuration has dataPaths already, or if the service is a Redis without a volume for its data.
func (p *planner) deferDataDirectory(t *Turn) {
	isUrgent := t.IsRedis && !p.factsOf(t).HasVolumeFor(t.DataDirectory)
	t.KeepDataDirectory(isUrgent || len(data.DataPaths(t.ran)) > 0)
}
