package setup_test

import (
	"crypto/ed25519"
	"encoding/base64"
	"regexp"
	"slices"
	"strings"

	"github.com/asctl/as/test/rig"
)

// recordSSH lets your ssh append its command lines, which include the remote ones, to ssh.log.
func (s *site) recordSSH() {
	s.on(s.You, `echo "$1" >/usr/sbin/ssh; chmod +x /usr/sbin/ssh`,
		"#!/bin/sh\n"+`echo "$*" >>/root/ssh.log; exec /usr/bin/ssh "$@"`)
}

// encodings returns a text, and what base64 turns it into at each of the three offsets.
func encodings(text string) []string {
	all := []string{text}
	for offset := range 3 {
		rest := text[offset:]
		all = append(all, base64.StdEncoding.EncodeToString([]byte(rest[:len(rest)/3*3])))
	}
	return all
}

func (s *site) keysAreUnreadable() {
	s.you("asctl snapshot save keys.snapshot && asctl debug bundle bundle.tar.gz --cpu-profile 0")
	snapshot := s.on(s.You, "cat keys.snapshot")
	places := map[string]string{
		"the snapshot": snapshot, "the bundle": s.on(s.You, "tar -xzOf bundle.tar.gz"),
		"the command lines of ssh": s.on(s.You, "cat ssh.log"),
	}
	// The second line of each key's PEM block is its own.
	authorityKey := s.on(s.You, `find "$1" -name ca-key.pem -exec sed -n 3p {} +`, clusterDirectory)
	_, password, _ := strings.Cut(rig.RegistryLogin, ":")
	secrets := []string{"PRIVATE KEY", password, authorityKey, s.on(s.You, "cat "+clusterDirectory+"/master-key")}
	for _, node := range s.nodes {
		places["the logs of "+node.Name] = s.on(node, "journalctl -o export; find /var/log/as -type f -exec cat {} +; ps -eww -o args")
		places["the data of "+node.Name] = s.on(node, `find /var/lib/as -type f -exec cat {} + | tr -d '\0'`)
		key := s.on(node, `grep -rl 'PRIVATE KEY' /etc/as | xargs sed -n '/BEGIN.*PRIVATE/{n;n;p}'`)
		if len(strings.Fields(key)) != 1 || slices.Contains(secrets, key) {
			s.Errorf("%s must have one key, and that alone: %q", node.Name, key)
		}
		secrets = append(secrets, key)
		s.on(node, `! sudo -u as-engine grep -rslF -e 'PRIVATE KEY' -f - /etc/as </etc/as/master-key | grep .`)
	}
	for place, text := range places {
		if !strings.Contains(text, s.nodes[0].Address) {
			s.Errorf("%s cannot be searched: not even an address is readable", place)
		}
		for _, secret := range secrets {
			if slices.ContainsFunc(encodings(secret), func(e string) bool { return strings.Contains(text, e) }) {
				s.Errorf("%q is readable in %s", secret, place)
			}
		}
	}
	s.checkNoSSHKey(snapshot)
	s.match(s.on(s.You, "stat -c %a "+clusterDirectory), "^700$")
}

// checkNoSSHKey tries each value in base64 as the seed of the cluster's SSH key, which has no header to search for.
func (s *site) checkNoSSHKey(text string) {
	values := regexp.MustCompile(`[A-Za-z0-9+/]{43,}`)
	public, err := base64.RawStdEncoding.DecodeString(values.FindString(s.on(s.You, "asctl host ssh-key")))
	s.must(err)
	want := ed25519.PublicKey(public[len(public)-ed25519.PublicKeySize:])
	for _, value := range values.FindAllString(text, -1) {
		seed, _ := base64.RawStdEncoding.DecodeString(value[:43])
		if want.Equal(ed25519.NewKeyFromSeed(seed).Public()) {
			s.Error("the cluster's SSH key is readable in the snapshot")
		}
	}
}
