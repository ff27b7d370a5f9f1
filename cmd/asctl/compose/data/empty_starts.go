package data

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/asctl/as/cmd/asctl/compose/translate"
	"github.com/asctl/as/internal/autoscaling"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// An edit that looks harmless, such as a newer image or another Redis option, can make a service start without its data. This
// file finds such edits by comparing what runs (c.Configuration, c.FormerImage) with what the Compose files ask for (c.service,
// c.Image). The apply refuses each finding, unless --skip-data-check names the service.
//
// A named volume is one that the files mount. For any other VOLUME of its image, a container gets an unnamed volume, which is
// either kept (mounted again in the next container) or ephemeral (removed with its container).

// MayStartEmpty reports whether the Compose files accept that a new container lacks the data of the one before it. They do if
// the service says "exclusive: false", may run several containers, or is a Redis that saves nothing.
func MayStartEmpty(s *translate.Service) bool {
	savesNothing := s.IsRedis && translate.RedisSavesNothing(s.Configuration)
	return s.Overlap == translate.AnyOverlap || runsSeveral(s.Group) || savesNothing
}

// emptyStarts returns a text for each finding, as each check below does: the reason, and in further lines how to keep the data.
func (c change) emptyStarts() []string {
	if MayStartEmpty(c.service) || runsSeveral(c.Group) {
		return nil
	}
	// Both sides are compared with the values of their secrets, since a Redis option or PGDATA may be in one.
	next := *c.service
	next.Configuration = next.Reveal(next.Configuration, func(s translate.Secret) string { return s.ID })
	c.service = &next
	c.Configuration = cmp.Or(c.Running, c.Configuration)
	return slices.Concat(c.vanishedVolumes(), c.movedVolumes(), c.movedDirectory(), c.dataInContainer(), c.ignoredFile())
}

// vanishedVolumes finds the volumes that the service has only through a VOLUME of its image, which the next image lacks. A
// volume that lies within a named one is safe (isCarried), since it is mounted along with that.
func (c change) vanishedVolumes() (texts []string) {
	for _, v := range c.held() {
		isOfImage := v.kept || v.ephemeral || c.Configuration.GetImage() != c.service.Configuration.Image
		if isOfImage && LeavesOpen(c.Configuration, v.Path) && c.isUndeclared(v.Path) && !c.isCarried(v) {
			texts = append(texts, fmt.Sprintf("its image no longer declares %s, so it would start without volume %s\n"+
				"  to keep the data: %s; use the new path if the image has moved it", v.Path, v.Volume, mountByName(v.Mount)))
		}
	}
	return texts
}

// movedVolumes finds the named volumes that stay mounted at a VOLUME of the former image, while the next has its VOLUME
// elsewhere.
func (c change) movedVolumes() (texts []string) {
	former := c.FormerImage.GetVolumes()
	gained := slices.DeleteFunc(c.declared(), func(target string) bool { return slices.Contains(former, target) })
	for _, m := range Mounts(c.Configuration) {
		stays := volumeAt(c.service.Configuration, m.Path) == m.Volume
		hasData := autoscaling.PathContains(m.Path, path.Clean(c.service.Configuration.Env["PGDATA"]))
		if stays && !hasData && len(gained) > 0 && slices.Contains(former, m.Path) && c.isUndeclared(m.Path) {
			remedy := fmt.Sprintf("mount volume %s at %s; a new major version of a database may need a dump and a restore", m.Volume, gained[0])
			if c.service.IsPostgres { // it reads no files of an earlier major version
				remedy = "dump it with the image that runs, mount a new volume at " + gained[0] + ", and load the dump there"
			}
			texts = append(texts, fmt.Sprintf("its image has moved its VOLUME from %s to %s, where it would start empty\n"+
				"  to keep the data: %s", m.Path, gained[0], remedy))
		}
	}
	return texts
}

// movedDirectory finds a PostgreSQL whose new PGDATA points away from its data.
func (c change) movedDirectory() []string {
	next := c.service.Configuration
	if !c.service.IsPostgres || c.Configuration == nil || len(c.Written()) == 0 || c.Configuration.Env["PGDATA"] == next.Env["PGDATA"] {
		return nil
	}
	was := translate.PostgresDirectory(c.Configuration, cmp.Or(c.FormerImage, c.Image))
	will := translate.PostgresDirectory(next, c.Image)
	if was == will || placeOf(c.Configuration, was) == placeOf(next, will) {
		return nil
	}
	return []string{"its PGDATA changes, and it would start empty in the new directory\n" +
		"  to keep the data: leave PGDATA as it was, or dump the database first and load the dump afterwards"}
}

// placeOf returns a directory as a path in its named volume, which is the same wherever that is mounted.
func placeOf(c *pb.Configuration, directory string) Mount {
	var innermost Mount
	for _, m := range Mounts(c) {
		if autoscaling.PathContains(m.Path, directory) && len(m.Path) > len(innermost.Path) {
			innermost = m
		}
	}
	return Mount{innermost.Volume, strings.TrimPrefix(directory, innermost.Path)}
}

// hasSavingRedis reports whether the service is a Redis that may have written files until now.
func (c change) hasSavingRedis() bool {
	isInTmpfs := slices.ContainsFunc(setting(c.Configuration, "tmpfs"), func(entry string) bool {
		target, _, _ := strings.Cut(entry, ":")
		return path.Clean(target) == c.service.DataDirectory && !c.HasVolumeFor(target)
	})
	isGivenUp := isInTmpfs || slices.Contains(disposablePaths(c.Configuration), c.service.DataDirectory)
	return c.service.IsRedis && c.Configuration != nil && !isGivenUp && !translate.RedisSavesNothing(c.Configuration)
}

// dataInContainer finds a running Redis whose data is in no volume. An external volume in the new files counts as a copy of it.
func (c change) dataInContainer() []string {
	directory := c.service.DataDirectory
	runs := directory != "" && c.hasSavingRedis() && c.Group.GetCounts().GetInService() > 0
	isKept := c.HasVolumeFor(directory) || len(DataPaths(c.Configuration)) > 0
	if !runs || isKept || slices.Contains(c.service.ExternalVolumes, volumeAt(c.service.Configuration, directory)) {
		return nil
	}
	var earlier string
	for _, v := range c.Volumes.GetVolumes() {
		if v.KeptPath == directory && slices.Contains(v.Groups, c.GroupName) && !isOutdated(v) {
			earlier += "  to return to the data that it had in a kept volume, " + mountByName(Mount{v.Id, directory}) + "\n"
		}
	}
	m := Mount{c.project.Name + "_" + path.Base(c.GroupName) + "_data", directory}
	return []string{fmt.Sprintf("its data at %[1]s is in no volume yet, and the deploy that gives it one would start empty\n"+
		"%[5]s  to keep the data, stop its writers, and run this on its host, with --pass for redis-cli if it has a password:\n"+
		"    c=$(docker ps -qf label=as.group=%[2]s) && docker exec $c %[6]s save | grep -x OK && docker cp $c:%[1]s - | "+
		"docker run -i --rm -v %[3]s:%[1]s --entrypoint tar $(docker inspect -f '{{.Image}}' $c) -xC /\n"+
		"  and then %[4]s", directory, c.GroupName, m.Volume, mountByName(m), earlier, translate.RedisClient(c.Configuration))}
}

// ignoredFile finds a Redis whose new options make it load another file than the one with its data. Redis loads either its
// append-only file or its snapshot, and finds each by its configured name.
func (c change) ignoredFile() []string {
	hasData := len(c.Written()) > 0 || c.Group.GetCounts().GetInService() > 0
	isGivenUp := c.service.DataDirectory == "" && len(disposablePaths(c.service.Configuration)) > 0
	if !c.hasSavingRedis() || !hasData || isGivenUp || c.service.GivesUpData {
		return nil
	}
	client := translate.RedisClient(c.Configuration)
	run := fmt.Sprintf("run this, with --pass for redis-cli if it has a password:\n"+
		"    asctl instance exec %s -n %s -- %s", path.Base(c.GroupName), c.project.Namespace, client)
	appends := translate.RedisAppends(c.Configuration)
	switch {
	case translate.RedisFile(c.Configuration) == translate.RedisFile(c.service.Configuration):
	case appends == translate.RedisAppends(c.service.Configuration):
		return []string{"it would look for its data in another file, and start empty\n" +
			"  to keep the data: leave dbfilename, appenddirname and appendfilename as they were"}
	case !appends:
		return []string{"with appendonly it would ignore its snapshot, and start empty\n" +
			"  if an append-only file from earlier has the data, skip this check: the command below overwrites that file\n" +
			"  otherwise, to keep the data, " + run + " config set appendonly yes\n" +
			"  and go on once " + client + " info has aof_enabled:1, aof_rewrite_in_progress:0 and aof_rewrite_scheduled:0"}
	case !translate.RedisSavesSnapshots(c.Configuration):
		return []string{"without appendonly it would ignore its append-only file, and it may have no current snapshot\n" +
			"  to keep the data, stop its writers, and " + run + " save\n  and go on once that answers OK"}
	}
	return nil
}
