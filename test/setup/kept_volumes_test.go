package setup_test

import (
	"testing"

	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/test/tier"
)

const (
	importDatabase = `tar -c -C /srv busybox |
		docker import -c 'VOLUME /lib/pg/data' -c 'CMD ["/busybox", "sleep", "1000"]' - registry.example.com/db:1
		docker push -q registry.example.com/db:1`
	writeDatabases = `cat >compose.yaml <<END
name: default
services:
  plain: {image: "registry.example.com/db:1", stop_grace_period: 1s}
  below: {image: "registry.example.com/db:1", stop_grace_period: 1s, volumes: ["data:/lib/pg"]}
volumes: {data: {name: data}}
END`
)

func TestKeptVolumesOutlastTheirCluster(t *testing.T) {
	tier.Soak(t, "lost-hosts")
	contracttest.NeedProgram(t, "/bin/busybox", "busybox-static")
	s := newSite(t, 1)
	added := s.boot(2)[0]
	groups := []string{"plain", "below"}
	up := s.up() + "; asctl host add root@" + added.Address
	s.you(up)
	s.must(added.Copy("/bin/busybox", "/srv/busybox"))
	s.on(added, importDatabase)
	s.on(s.You, writeDatabases)
	s.you("asctl host cordon containers/h1; asctl apply -f compose.yaml --wait; asctl host uncordon containers/h1")
	for _, group := range groups {
		s.you("asctl instance exec " + group + " -- /busybox sh -c 'echo " + group + " >/lib/pg/data/rows'")
	}

	down := "asctl cluster down --yes root@" + added.Address
	s.you("asctl group delete below --force --yes --wait")
	s.exits("1", down, `asctl volume move kept-plain-\w+ --host HOST`)
	s.you(down+" root@"+s.nodes[0].Address, "volume data stays",
		`volume kept-plain-\w+ stays; it was mounted at /lib/pg/data of group plain`, `volume kept-below-\w+ stays`)

	s.you(up + "; asctl apply -f compose.yaml --wait")
	for _, group := range groups {
		s.you("asctl instance exec "+group+" -- /busybox cat /lib/pg/data/rows", "(?m)^"+group+"$")
	}
}
