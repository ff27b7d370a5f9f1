package libvirt

import (
	"encoding/xml"
	"uuid"

	"github.com/digitalocean/go-libvirt"
)

// recordsName is the domain whose metadata has what must outlive the domains of instances. It never runs. Its UUID
// identifies the host's data, because it is part of them.
const recordsName = "as-records"

// The keys of an instance in the metadata of the records.

func endOf(instance string) string { return "end/" + instance }

func machineOf(instance string) string { return "machine/" + instance }

// records returns the domain with the records, and creates it if there is none. Libvirt accepts a name only once.
func (s *session) records() (libvirt.Domain, error) {
	s.mu.Lock()
	known := s.recordsDomain
	s.mu.Unlock()
	if known.Name != "" {
		return known, nil
	}
	for { // the second round finds what another call has defined
		ref, err := s.rpc.DomainLookupByName(recordsName)
		if hasCode(err, libvirt.ErrNoDomain) {
			err = s.defineRecords()
			if err == nil || alreadyExists(err) {
				continue
			}
		}
		if err != nil {
			return ref, s.failed(err, "find domain %s", recordsName)
		}
		s.mu.Lock()
		defer s.mu.Unlock()
		s.recordsDomain = ref
		return ref, nil
	}
}

func (s *session) defineRecords() error {
	platform, err := s.platformOf()
	if err != nil {
		return err
	}
	text := `<domain type="` + platform.virt + `"><name>` + recordsName + `</name><uuid>` + uuid.New().String() + `</uuid>` +
		`<title>Records of the auto scaling service: do not start or remove</title>` +
		`<memory unit="MiB">1</memory><os><type>hvm</type></os></domain>`
	_, err = s.rpc.DomainDefineXMLFlags(text, 0)
	return err
}

// withRecords calls fn again if the domain was removed since it was found.
func (s *session) withRecords(fn func(libvirt.Domain) error) error {
	for attempt := 0; ; attempt++ {
		ref, err := s.records()
		if err == nil {
			err = fn(ref)
		}
		if !hasCode(err, libvirt.ErrNoDomain) || attempt > 0 {
			return err
		}
		s.mu.Lock()
		s.recordsDomain = libvirt.Domain{}
		s.mu.Unlock()
	}
}

// record reads what is recorded under the key. It returns nil if there is nothing.
func (s *session) record(key string) (*mark, error) {
	var text string
	err := s.withRecords(func(ref libvirt.Domain) (err error) {
		text, err = s.rpc.DomainGetMetadata(ref, int32(libvirt.DomainMetadataElement),
			libvirt.OptString{namespace + key}, libvirt.DomainAffectConfig)
		return err
	})
	if hasCode(err, libvirt.ErrNoDomainMetadata) {
		return nil, nil
	}
	var e element
	if err == nil {
		err = xml.Unmarshal([]byte(text), &e)
	}
	if err != nil {
		return nil, s.failed(err, "read the records")
	}
	// Libvirt returns the element without its namespace.
	e.XMLName.Space = namespace
	m, _ := e.mark()
	return &m, nil
}

// writeRecord records the mark under the key, instead of the one that is there.
func (s *session) writeRecord(key string, m mark) error {
	return s.withRecords(func(ref libvirt.Domain) error { return s.setMetadata(ref, key, &m) })
}
