package setup_test

import (
	"fmt"
	"testing"

	"github.com/asctl/as/internal/providers/lxdtest"
	"github.com/asctl/as/test/rig"
	"github.com/asctl/as/test/tier"
)

// addCommandsProvider gives the cluster the built-in file for lxc.
const addCommandsProvider = `cd ` + clusterDirectory + `
	asctl example commands/lxc >lxc.yaml
	echo 'providers: {compute: {cloud: {type: cli, commands: lxc.yaml, prices: {default: 0.05}, currency: EUR}}}' >asserver.yaml`

// logInWithLXC makes the cloud the default remote of the node's user. Its arguments are a certificate and its key.
const logInWithLXC = `runuser -u as -- sh -ec 'mkdir -p ~/.config/lxc; cd ~/.config/lxc; echo "$0" >client.crt; echo "$1" >client.key
	lxc remote add cloud https://10.0.1.1:8443 --accept-certificate; lxc remote switch cloud' "$1" "$2"`

// threeOnAHost is a project of which the cluster's own host has room for three containers.
const threeOnAHost = `name: rented
services:
  web:
    image: %s:1
    restart: always
    expose: [8080]
    mem_limit: 512m
    x-as:
      group: {minSize: 1, maxSize: 5}`

// TestAServiceGrowsOntoAHostThatLXCRents runs the program under the sandbox of the packaged unit.
func TestAServiceGrowsOntoAHostThatLXCRents(t *testing.T) {
	tier.Soak(t, "compose")
	const inRented = "export AS_NAMESPACE=rented; "
	s := elasticSite{site: newSite(t, 1)}
	s.needLimits()
	s.must(s.Services.InNetwork(func() error { s.cloud = lxdtest.New(t, 1); return nil }))
	s.step("cluster up uploads the file of commands", func(s elasticSite) {
		s.you(s.up())
		s.follow("Prepare the cloud")
		s.connectCloud()
		s.on(s.nodes[0], logInWithLXC, s.on(s.You, "cat "+clusterDirectory+"/as.crt"), s.on(s.You, "cat "+clusterDirectory+"/as.key"))
		s.on(s.You, addCommandsProvider)
		s.you(s.up())
		s.awaitHealthy()
		s.match(s.on(s.nodes[0], "cat /proc/$(systemctl show asserver -p MainPID --value)/status"), `NoNewPrivs:\s+1`, `Seccomp:\s+2`)
	})
	s.step("the service grows", func(s elasticSite) {
		s.on(s.You, `asctl host update containers/h1 --reserved-memory-mib $(awk '/MemTotal/ {print int($2 / 1024) - 1792}' /proc/meminfo)`)
		s.follow("Create the host group")
		s.on(s.You, `echo "$1" >compose.yaml`, fmt.Sprintf(threeOnAHost, rig.Image))
		s.you("asctl apply -f compose.yaml --wait")
		s.awaitMachines(0)
		s.you(inRented + "asctl group set-desired web 5 --wait")
		s.you(inRented+hostsOf("web"), `\bi-\w+`)
		s.awaitMachines(1)
	})
	s.step("the host is given back", func(s elasticSite) {
		s.you("sed 's/provider: containers/&, scaleInAfter: 1s/' hosts.yaml | asctl apply -f -")
		s.you(inRented + "asctl group set-desired web 1 --wait")
		s.awaitMachines(0)
		s.await(s.You, inRented+hostsOf("web"), `^h1$`)
	})
}
