package translate

import (
	"path"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"
)

// mount is a named volume in a container.
type mount struct {
	volume, target string
	readOnly       bool
}

// translateMounts turns each mount into a named volume or into files.
func (s *service) translateMounts() {
	var binds []types.ServiceVolumeConfig
	for _, v := range s.compose.Volumes {
		key := at("volumes", v.Target)
		name, isNamedByFlag := s.takeVolumeFlag(v)
		switch {
		case isNamedByFlag:
			s.addMount(key, mount{s.t.volumeName(name), v.Target, v.ReadOnly})
		case v.Type == types.VolumeTypeBind:
			binds = append(binds, v)
		case v.Type == types.VolumeTypeTmpfs: // translateReadOnly takes it
		case v.Type != types.VolumeTypeVolume:
			s.refuse(key, "AS has no mounts of type %s: put the files into the image, or into a named volume", v.Type)
		case v.Source != "":
			s.t.checkDeclarationKeys("volumes", v.Source)
			s.addMount(key, mount{s.t.volumeName(v.Source), v.Target, v.ReadOnly})
			if s.t.Project.Volumes[v.Source].External {
				s.ExternalVolumes = appendNew(s.ExternalVolumes, s.t.volumeName(v.Source))
			}
		case s.isDisposable(v.Target):
		case s.scales():
			s.AnonymousPaths = append(s.AnonymousPaths, path.Clean(v.Target))
			s.warn(key, "the anonymous volume at %s is not kept, because the service scales", v.Target)
		default:
			s.addMount(key, mount{s.t.project.Name + "_" + s.Name + "_" + slug(v.Target), v.Target, v.ReadOnly})
			s.warn(key, "the anonymous volume at %s is kept, so it hides what later images have there: "+
				"if it has data, give it a name, and otherwise add it to x-as.disposablePaths", v.Target)
		}
	}
	for _, target := range sortedKeys(s.flags.volumes) { // those that replace no mount
		if !path.IsAbs(target) {
			s.refuse(at("volumes"), "--volume names %s, which it does not mount: write the path in the container", target)
			continue
		}
		s.addMount(at("volumes"), mount{volume: s.t.volumeName(s.flags.volumes[target]), target: target})
	}
	for _, v := range binds {
		s.translateBind(v)
	}
	s.translateConfigs()
	s.translateSecrets()
	s.checkFileLimits()
}

// takeVolumeFlag returns and forgets the name that --volume gives a mount, by its target or by a source as written.
func (s *service) takeVolumeFlag(v types.ServiceVolumeConfig) (string, bool) {
	for _, place := range []string{v.Target, path.Clean(s.writtenSource(v).Value)} {
		name, isGiven := s.flags.volumes[place]
		if !isGiven {
			continue
		}
		delete(s.flags.volumes, place)
		if v.Type == types.VolumeTypeBind {
			s.t.noteBoundAs(s, v, name)
			s.noteReplacedBind(v, name)
		}
		return name, true
	}
	return "", false
}

// noteReplacedBind says how the data of a bound directory gets into the volume that takes its place.
func (s *service) noteReplacedBind(v types.ServiceVolumeConfig, name string) {
	key := at("volumes", v.Target)
	if content := s.t.Contents[v.Source]; content != nil && content.IsFile {
		s.refuse(key, "%s is a file, and --volume would mount a directory at %s: remove the mount, and give --volume "+
			"the directory above", content.Name, v.Target)
		return
	}
	s.warn(key, "--volume copies no data: if the bound directory has some, stop its writers and run this in it, on its "+
		"host, before the first apply: docker run --rm -v \"$PWD\":/from:ro -v %s:/to busybox cp -a /from/. /to",
		s.t.volumeName(name))
}

// noteBoundAs warns if --volume gives two names to a directory that two services share in Compose.
func (t *translator) noteBoundAs(s *service, v types.ServiceVolumeConfig, name string) {
	if other := t.boundAs[v.Source]; other != "" && other != name {
		s.warn(at("volumes", v.Target), "--volume makes two volumes of one directory, %s and %s: they share no data", other,
			name)
	}
	t.boundAs[v.Source] = name
}

// writtenSource returns the source of a mount before it was made absolute. It is empty if that is not known.
func (s *service) writtenSource(v types.ServiceVolumeConfig) Origin {
	return valueOf(s.origin.Find("volumes", v.Target, "source"))
}

// volumeName returns the name that Compose gives the volume with a key.
func (t *translator) volumeName(key string) string {
	if v, isDeclared := t.Project.Volumes[key]; isDeclared {
		return v.Name
	}
	return t.project.Name + "_" + key
}

func (s *service) addMount(key []string, m mount) {
	switch {
	case !volumeName.MatchString(m.volume):
		s.refuse(key, "the volume's name %q must have two or more letters, digits, _, . and -", m.volume)
	case strings.Index(m.target, ":") == 1:
		s.refuse(key, "Compose takes %q for a path on a Windows drive: give the volume a name of two or more letters", m.target)
	case !path.IsAbs(m.target) || strings.Contains(m.target, ":"):
		s.refuse(key, "the target %q must be an absolute path without a colon", m.target)
	case s.isDisposable(m.target):
		s.refuse(key, "%s has volume %s, and is in x-as.disposablePaths: remove one of them", m.target, m.volume)
	default:
		s.mounts = append(s.mounts, m)
	}
}

// shareVolumes decides which groups are exclusive and which volumes are shared. Services that are connected by volumes,
// also through others, all list all of those volumes, so that whichever starts first chooses the host for the rest.
func (t *translator) shareVolumes() {
	users := map[string][]*service{}
	writers := map[string][]*service{}
	for _, s := range t.services {
		for _, m := range s.mounts {
			users[m.volume] = appendNew(users[m.volume], s)
			if !m.readOnly {
				writers[m.volume] = appendNew(writers[m.volume], s)
			}
		}
	}
	for _, s := range t.services {
		var own *mount
		for _, m := range s.mounts {
			if !m.readOnly && len(writers[m.volume]) == 1 {
				own = &m
			}
		}
		s.decideExclusive(own)
	}
	t.project.Volumes = sortedKeys(users)
	// Only its exclusive writer ties a volume to a host without listing it.
	isPrivate := func(volume string) bool {
		return len(users[volume]) == 1 && len(writers[volume]) == 1 && users[volume][0].Group.Exclusive
	}
	for _, s := range t.services {
		chain := slices.DeleteFunc(connectedVolumes(s, users), isPrivate)
		s.Group.SharedVolumes = sortedSet(append(chain, s.Group.SharedVolumes...))
	}
}

// connectedVolumes returns the volumes of a service, those of their other users, and so on.
func connectedVolumes(first *service, users map[string][]*service) (volumes []string) {
	seen := map[string]bool{}
	reached := []*service{first}
	for i := 0; i < len(reached); i++ { // ends, because no service is added twice
		for _, m := range reached[i].mounts {
			if seen[m.volume] {
				continue
			}
			seen[m.volume] = true
			volumes = append(volumes, m.volume)
			for _, user := range users[m.volume] {
				reached = appendNew(reached, user)
			}
		}
	}
	return volumes
}

func appendNew[T comparable](list []T, item T) []T {
	if slices.Contains(list, item) {
		return list
	}
	return append(list, item)
}

// String returns the mount as an entry of providerConfig.volumes.
func (m mount) String() string {
	if m.readOnly {
		return m.volume + ":" + m.target + ":ro"
	}
	return m.volume + ":" + m.target
}
