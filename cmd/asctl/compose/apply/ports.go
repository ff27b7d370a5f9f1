package apply

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/asctl/as/cmd/asctl/compose/translate"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// address matches NAME:PORT at the start of a word or in a URL, but not at the end of a path, nor a user with a
// password.
var address = regexp.MustCompile(`^(?:[\w+:]+://)?(?:.*@)?([\w.-]+):([1-9]\d{1,4})(?:$|[/?$])`)

// mention is a port with which a service names another.
type mention struct {
	by   *Turn
	port int32
}

// addMentionedPorts gives a service without ports those that others expect of it. In Compose all ports are reachable,
// so files rarely list them.
func (p *planner) addMentionedPorts() {
	mentions := map[string][]mention{}
	for _, t := range p.Turns {
		for _, word := range wordsWithColon(t.Service) {
			match := address.FindStringSubmatch(strings.ToLower(word))
			if match == nil {
				continue
			}
			if port, err := strconv.ParseUint(match[2], 10, 16); err == nil {
				mentions[match[1]] = Union(mentions[match[1]], []mention{{t, int32(port)}})
			}
		}
	}
	for _, t := range p.Turns {
		if len(t.Configuration.Ports) > 0 {
			continue
		}
		for _, name := range t.Group.ServiceNames {
			for _, m := range mentions[name] {
				p.addPort(t, m)
			}
		}
		slices.Sort(t.Configuration.Ports)
	}
}

// addPort starts no deploy in a project that is unchanged, since the mention may mean something else.
func (p *planner) addPort(t *Turn, m mention) {
	image := p.image(t.ID)
	switch {
	case slices.Contains(t.Configuration.Ports, m.port), m.by == t:
	case slices.Contains(t.ran.GetPorts(), m.port):
		t.Configuration.Ports = append(t.Configuration.Ports, m.port)
	case slices.Contains(image.GetPorts(), m.port):
	case image == nil && !t.IsNew():
	case p.Deploys(t.Service), len(image.GetPorts()) == 0 && p.Deploys(m.by.Service):
		t.Configuration.Ports = append(t.Configuration.Ports, m.port)
		p.note("service %s gets port %d, since %s names it with that port", t.Name, m.port, m.by.Name)
	default:
		p.warn("%s names service %s with port %d, which is closed: add expose: [%[3]d] to %[2]s", m.by.Name, t.Name, m.port)
	}
}

// warnOfFirstName is for containers that were created without a name, and so without the ports of their image. A deploy
// does not rule them out: it may be rolled back.
func (p *planner) warnOfFirstName(t *Turn) {
	mayHaveContainers := t.had.GetMaxSize() > 0
	getsFirstName := len(t.had.GetServiceNames()) == 0 && len(t.Group.ServiceNames) > 0
	if mayHaveContainers && getsFirstName {
		p.warn("service %s gets its name now; in a container from before that, ports that only the image declares "+
			"stay closed until you run: %s", t.Name, resource.CommandOn(t.had.Name, "group refresh", "--all"))
	}
}

// wordsWithColon returns such words of the service's commands, variables and files. A pair of variables such as DB_HOST
// and DB_PORT gives one, too.
func wordsWithColon(s *translate.Service) (words []string) {
	c := s.Configuration
	texts := slices.Concat(c.Command, c.Args)
	values := map[string]string{}
	for _, f := range c.Files {
		values[f.Path] = f.Content
	}
	for name, value := range c.Env {
		values[name] = value
	}
	for _, secret := range s.Secrets {
		values[secret.Use()] = string(secret.Value)
	}
	for _, name := range keysOf(values) {
		texts = append(texts, values[name])
		if stem, isHost := strings.CutSuffix(name, "HOST"); isHost {
			texts = append(texts, values[name]+":"+values[stem+"PORT"])
		}
	}
	isBreak := func(r rune) bool { return strings.ContainsRune(" \t\r\n\"'`=,;()[]{}<>", r) }
	for _, text := range texts {
		for word := range strings.FieldsFuncSeq(text, isBreak) {
			if strings.Contains(word, ":") {
				words = append(words, word)
			}
		}
	}
	return words
}

// noteOpenPorts says who can reach the services. Compose opens only the ports that a file publishes.
func (p *planner) noteOpenPorts() {
	var public, private []string
	open := slices.DeleteFunc(p.hosts(), (*pb.Host).GetPrivatePorts)
	if len(open) == 0 && len(p.hosts()) > 0 {
		return
	}
	for _, h := range open {
		if h.Public {
			public = append(public, h.PortsAddress)
		} else if h.PortsAddress != "" {
			private = append(private, h.PortsAddress)
		}
	}
	if len(public) > 0 {
		p.warn("the services' ports are open at the public address of their hosts, %s: let a firewall admit only the "+
			"cluster's hosts, or give them private addresses", listAddresses(public))
	}
	if len(private) > 0 {
		p.note("the services' ports are open to all that reach their hosts at %s", listAddresses(private))
	}
	if len(p.Elsewhere) > 0 {
		p.note("a service name is no firewall: containers of other namespaces can reach these services " +
			"at the hosts' private addresses, so give each database a password")
	}
}

func listAddresses(addresses []string) string {
	const shown = 5
	if len(addresses) > shown {
		return strings.Join(addresses[:shown], ", ") + " and others"
	}
	return strings.Join(addresses, ", ")
}
