package month

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// The paths at which services have data.
const (
	dataPath   = "/data"    // for a named volume or a VOLUME
	nestedPath = "/data/pg" // for a VOLUME
	sharedPath = "/uploads" // for the named volume that services share
)

const maxServices = 5

// source is where a setting is written.
type source int

const (
	inFirstFile source = iota
	inSecondFile
	inFlag
)

type service struct {
	name         string
	image        image
	origin       origin
	lender       string // the service whose image it borrows
	repeatsBuild bool   // it has the build of its lender, and does not name the image
	color        int    // the value of a variable
	isTask       bool
	waitsFor     string // the service on which a task depends
	isMistyped   bool   // its command is one word
	migrates     bool   // by a preDeploy
	hasHook      bool   // its strings in x-as have hookSecret
	scriptTag    string // the tag in which its post_start works; "": it has neither that nor pre_stop

	replicas    int
	maxSize     int // in x-as, unless it is 0
	startsFirst bool

	exposes    bool
	peer       string // the service whose URL it has in a variable
	hostname   string // it may end in a path
	hostnameIn source
	healthPath string
	// hasTimeout gives it a launchTimeout, which an earlier version does not take over.
	hasTimeout bool

	volume     string // the key of the one at dataPath
	shares     bool
	volumesIn  source
	disposable string // a path

	dumpFormat  string // "": it has no commands for backups
	failsToLoad bool   // its command for restores has a mistake
	keep        string // which backups stay; "": the default
	secondKeep  string // what the second file adds to that
	nodename    string // the value of the key hostname
	needsMemory bool
	hostLabel   string // that its host must have
}

// project is a directory with Compose files, and the flags with which the user applies them.
type project struct {
	name         string
	suffix       string // follows the name in the file, after a rename
	dir          string
	services     []service
	backupCron   string // that of each service; "": the cluster has no backups
	savesNothing bool   // each service has the method none
	// With renameFlag, which is -p or -n, it goes to the namespace alias.
	renameFlag, alias string
	// extraFlags are added to those of the services.
	extraFlags []string
	// hostPrefix makes it a copy, which gets host names of its own by flags.
	hostPrefix     string
	renameFrom     string
	removesOrphans bool
	restores       bool

	forgetsFile, forgetsFlags, forgetsBuild, lacksEnv bool
}

func (p project) namespace() string { return cmp.Or(p.alias, p.name) }

// wasCalled reports whether a name in a file is one of this project's, and not another project's.
func (p project) wasCalled(name string) bool { return strings.HasPrefix(name, p.name) }

func (p project) hostnameOf(s service) string {
	if s.hostname == "" {
		return ""
	}
	return p.hostPrefix + s.hostname
}

func (p project) group(s service) groupID { return groupID{p.namespace(), s.name} }

func (p project) identity(s service) identity {
	return identity{p.group(s), p.name, fmt.Sprint(s.image.tag, ".", s.color)}
}

func (p project) clone() project {
	p.services = slices.Clone(p.services)
	return p
}

// servers returns the services that are no tasks. There is at least one.
func (p project) servers() []service {
	return slices.DeleteFunc(slices.Clone(p.services), func(s service) bool { return s.isTask })
}

// command returns the arguments of a verb that takes the project's files.
func (p project) command(verb string, flags ...string) []string {
	args := []string{verb, "-f", firstFile}
	if p.hasSecondFile() && !p.forgetsFile {
		args = append(args, "-f", secondFile)
	}
	if p.alias != "" {
		args = append(args, p.renameFlag, p.alias)
	}
	for _, s := range p.services {
		needsFlag := s.hasHostnameIn(inFlag) || p.hostnameOf(s) != s.hostname
		if needsFlag && !p.forgetsFlags {
			args = append(args, "--hostname", s.name+"="+withPort(p.hostnameOf(s)))
		}
	}
	if p.needsBuildFlag() && !p.forgetsBuild {
		args = append(args, "--build")
	}
	if verb == "apply" && p.removesOrphans {
		args = append(args, "--remove-orphans")
	}
	if verb == "apply" && p.restores {
		args = append(args, "--restore")
	}
	if verb == "apply" && p.renameFrom != "" {
		args = append(args, "--rename-from", p.renameFrom)
	}
	return slices.Concat(args, p.extraFlags, flags)
}

func (p project) hasSecondFile() bool {
	return slices.ContainsFunc(p.services, func(s service) bool { return len(s.keysIn(inSecondFile)) > 0 })
}

func (s service) hasHostnameIn(where source) bool { return s.hostname != "" && s.hostnameIn == where }

func (s service) isBroken() bool {
	return s.isMistyped || s.image.tag == brokenTag || s.image.tag == missingTag
}

// drawProject returns a project whose first service has data, and whose second has visitors.
func (m *month) drawProject(name string, size int) project {
	p := project{name: name, dir: name}
	if m.hasBackups {
		p.backupCron = m.distantSchedule()
	}
	for _, serviceName := range []string{"db", "web", "api", "migrate", "cache"}[:size] {
		s := m.drawService(p, serviceName)
		switch serviceName {
		case "db":
			s.image.volume = pick(m, dataPath, dataPath, nestedPath)
			s.replicas = 1
		case "web":
			s.hostname = name + ".example.com"
		case "api":
			if m.knowsPrefixes() && m.seed%2 == 1 {
				s.hostname = name + ".example.com/api"
			}
		case "migrate":
			s = m.drawTask(serviceName)
		}
		p.services = append(p.services, s)
	}
	p.removesOrphans = m.oneIn(2) && m.applyHasFlag("--remove-orphans")
	beginsWithBuilds := m.seed%4 >= 2
	if beginsWithBuilds && m.drawsBuilds {
		m.drawBuilds(p)
	}
	return p
}

func (m *month) drawService(p project, name string) service {
	s := service{
		name:        name,
		image:       image{tag: "1", volume: pick(m, "", "", dataPath), exposes: m.oneIn(2)},
		replicas:    pick(m, 1, 1, 1, 1, 2),
		exposes:     m.oneIn(2),
		hostnameIn:  pick(m, inFirstFile, inFirstFile, inSecondFile, inFlag),
		shares:      m.oneIn(5),
		volumesIn:   pick(m, inFirstFile, inSecondFile),
		startsFirst: m.oneIn(4),
	}
	if m.oneIn(3) {
		s.volume = name + "data"
	}
	if len(p.services) > 0 {
		s.peer = pick(m, p.servers()...).name
	}
	return s
}

func (m *month) drawTask(name string) service {
	return service{name: name, image: image{tag: "1"}, isTask: true, replicas: 1, shares: m.oneIn(3)}
}
