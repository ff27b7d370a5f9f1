package fsm

import (
	"bytes"
	"flag"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm/codec"
	"github.com/asctl/as/internal/fsm/codec/codectest"
	"github.com/asctl/as/test/tier"
)

// The golden files are what version 1 of the formats looks like. They are never
// written anew once released: a change that cannot read them, or writes what
// they hold in other bytes, needs a new format.
var update = flag.Bool("update", false, "write the golden files")

const (
	goldenPuts       = "entry-v1-puts.cbor"       // a first entry, with a put of each kind
	goldenDeletes    = "entry-v1-deletes.cbor"    // a second one, with a delete of each kind that has one
	goldenSnapshot   = "snapshot-v1.bin"          // the state between the two
	goldenHosts      = "entry-v1-hosts.cbor"      // as goldenPuts, with hosts and the instances on them
	goldenPlaces     = "entry-v1-places.cbor"     // as goldenHosts, with what callers set about hosts
	goldenNamespaces = "entry-v1-namespaces.cbor" // as goldenPlaces, with namespaces
	goldenTokens     = "entry-v1-tokens.cbor"     // as goldenNamespaces, with tokens
	goldenRestore    = "entry-v1-restore.cbor"    // a staged part of a restore
	goldenKeys       = "entry-v1-keys.cbor"       // as goldenTokens, with keys of instances, and principals on events
	goldenLevel      = "entry-v1-level.cbor"      // as goldenKeys, with a state level
	goldenSlots      = "entry-v1-slots.cbor"      // as goldenLevel, with continuous rules and their slots
	goldenSecrets    = "entry-v1-secrets.cbor"    // as goldenSlots, with secrets
	goldenACME       = "entry-v1-acme.cbor"       // as goldenSecrets, with certificates and accounts
	goldenVolumes    = "entry-v1-volumes.cbor"    // as goldenACME, with jobs and volumes
	goldenOwners     = "entry-v1-owners.cbor"     // as goldenVolumes, with the owners of volumes
	goldenAlerts     = "entry-v1-alerts.cbor"     // as goldenOwners, with alerts
	goldenBackups    = "entry-v1-backups.cbor"    // as goldenAlerts, with backups
	goldenImages     = "entry-v1-images.cbor"     // as goldenBackups, with pushed images
	goldenSources    = "entry-v1-sources.cbor"    // as goldenImages, with metric sources
	goldenMemory     = "entry-v1-memory.cbor"     // as goldenSources, with the use of hosts' memory
	goldenEvents     = "entry-v1-events.cbor"     // as goldenMemory, with the events that groups keep
	goldenAccounts   = "entry-v1-accounts.cbor"   // as goldenEvents, with sizes and costs

	// goldenRepaired is that state with its strings repaired: the files of version 1
	// hold what was not refused then. Every version must repair in the same way.
	goldenRepaired = "snapshot-v1-repaired.bin"
)

func golden(t *testing.T, file string) []byte {
	t.Helper()
	b, err := os.ReadFile(filepath.Join("testdata", file))
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// TestGoldenEntriesAreReadAndWrittenInTheSameBytes decodes each change and
// encodes it again.
func TestGoldenEntriesAreReadAndWrittenInTheSameBytes(t *testing.T) {
	tier.Long(t)
	if *update {
		writeGolden(t)
	}
	seen := map[recordKey]bool{}
	for _, file := range []string{goldenPuts, goldenDeletes, goldenHosts, goldenPlaces, goldenNamespaces, goldenTokens, goldenRestore, goldenKeys, goldenLevel, goldenSlots, goldenSecrets, goldenACME, goldenVolumes, goldenOwners, goldenAlerts, goldenBackups, goldenImages, goldenSources, goldenMemory, goldenEvents, goldenAccounts} {
		entry := golden(t, file)
		head, changes := decodeEntry(t, entry)
		again, err := encodeEntry(head.before, head.at, head.stamp, changes)
		if err != nil {
			t.Fatal(err)
		}
		if !bytes.Equal(entry, again) {
			t.Errorf("%s\nis      %x\nencoded %x", file, entry, again)
		}
		for _, c := range changes {
			seen[recordKey{kind: c.key.kind, key: key{n: uint64(c.op)}}] = true
		}
	}
	for k := kindCluster; k < kindCount; k++ {
		if !seen[recordKey{kind: k, key: key{n: uint64(opPut)}}] {
			t.Errorf("no golden entry puts a %s", k)
		}
	}
}

func TestGoldenLogAndSnapshotGiveTheSameState(t *testing.T) {
	tier.Long(t)
	m := NewMachine()
	applyEntry(t, m, golden(t, goldenPuts))
	again := restored(t, golden(t, goldenSnapshot))
	if *update {
		writeGoldenFile(t, goldenRepaired, snapshotOf(t, again))
	}
	snapshot := golden(t, goldenRepaired)
	if got := snapshotOf(t, m); !bytes.Equal(got, snapshot) {
		t.Errorf("the log gives\n%x\nand the snapshot is\n%x", got, snapshot)
	}
	if got := snapshotOf(t, again); !bytes.Equal(got, snapshot) {
		t.Errorf("restored it gives\n%x\nand is\n%x", got, snapshot)
	}
	if got := snapshotOf(t, restored(t, snapshot)); !bytes.Equal(got, snapshot) {
		t.Errorf("repaired and restored it gives\n%x\nand is\n%x", got, snapshot)
	}
	applyEntry(t, again, golden(t, goldenDeletes))
	applyEntry(t, m, golden(t, goldenDeletes))
	if !bytes.Equal(snapshotOf(t, m), snapshotOf(t, again)) {
		t.Error("what follows the snapshot gives another state than what follows the log")
	}
	for k, record := range again.View().st.records(kinds) {
		if k != kindCluster && k != kindStore && k != kindEvent {
			t.Errorf("%s %+v was not deleted", k, record)
		}
	}
}

// decodeEntry reads an entry as changes, without repair: encodeEntry writes the same
// bytes again.
func decodeEntry(t tb, entry []byte) (entryHead, []change) {
	t.Helper()
	var d codec.Decoder
	head, err := readEntryHead(&d, entry)
	if err != nil {
		t.Fatal(err)
	}
	changes := make([]change, head.changes)
	for i := range changes {
		d.Array()
		c := change{key: recordKey{kind: kind(d.Uint())}, op: op(d.Uint())}
		if c.op == opPut {
			c.record = d.RawRecord(byNumber[c.key.kind].codec)
		} else {
			d.Array()
			c.key.key = readKey(&d)
		}
		changes[i] = c
	}
	if err := d.Close(); err != nil {
		t.Fatal(err)
	}
	return head, changes
}

// writeGolden fills records of each kind with all that they can hold.
func writeGolden(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	const g, c, n = goldenGroup, goldenConfiguration, goldenTarget
	m := NewMachine()
	var ids countedIDs
	batch := func(fn func(tx *Tx)) []byte {
		b := m.Begin(3, 1_790_000_000_000_000, &ids)
		if err := b.Run(func(tx *Tx) error { fn(tx); return nil }); err != nil {
			t.Fatal(err)
		}
		entry, err := b.Seal()
		if err != nil {
			t.Fatal(err)
		}
		if r := m.Apply(&raft.Log{Data: entry}).(Result); r != (Result{}) {
			t.Fatal(r)
		}
		return entry
	}
	puts := batch(func(tx *Tx) { putEachKind(tx, r) })
	writeGoldenFile(t, goldenPuts, puts)
	writeGoldenFile(t, goldenHosts, puts)
	writeGoldenFile(t, goldenPlaces, puts)
	writeGoldenFile(t, goldenNamespaces, puts)
	writeGoldenFile(t, goldenTokens, puts)
	writeGoldenFile(t, goldenRestore, puts)
	writeGoldenFile(t, goldenKeys, puts)
	writeGoldenFile(t, goldenLevel, puts)
	writeGoldenFile(t, goldenSlots, puts)
	writeGoldenFile(t, goldenSecrets, puts)
	writeGoldenFile(t, goldenACME, puts)
	writeGoldenFile(t, goldenVolumes, puts)
	writeGoldenFile(t, goldenOwners, puts)
	writeGoldenFile(t, goldenAlerts, puts)
	writeGoldenFile(t, goldenBackups, puts)
	writeGoldenFile(t, goldenSources, puts)
	writeGoldenFile(t, goldenMemory, puts)
	writeGoldenFile(t, goldenEvents, puts)
	writeGoldenFile(t, goldenAccounts, puts)
	writeGoldenFile(t, goldenSnapshot, snapshotOf(t, m))
	writeGoldenFile(t, goldenDeletes, batch(func(tx *Tx) {
		tx.DeleteInstance(g, "i-0a1b2c3d4e5f60718")
		tx.DeleteActivity(42)
		tx.DeleteRule(g, "add-two")
		tx.DeleteAlarmTask(g, "cpu-high")
		tx.DeleteScheduledTask(g, "morning")
		tx.DeleteLifecycleHook(g, "warm-up")
		tx.DeleteNotification(g, "tell-all")
		tx.DeleteDelivery(n, 7)
		tx.DeleteNotificationTarget(n)
		tx.DeleteReleased("sim", "m-1")
		tx.DeleteGroup(g)
		tx.DeleteConfiguration(c)
		tx.DeleteNode("node-1")
		tx.DeleteToken("1a2b3c4d")
		tx.DeleteRequest("default", "request-1")
		tx.DeleteOrphan("sim", "i-2a1b2c3d4e5f60718")
	}))
}

const (
	goldenGroup         = autoscaling.UID("0197c3a4-7c1e-7000-8000-000000000001")
	goldenConfiguration = autoscaling.UID("0197c3a4-7c1e-7000-8000-000000000002")
	goldenTarget        = autoscaling.UID("0197c3a4-7c1e-7000-8000-000000000003")
)

// putEachKind puts a record of each kind with all that it can hold.
func putEachKind(tx *Tx, r *rand.Rand) {
	const g, c, n = goldenGroup, goldenConfiguration, goldenTarget
	for k := kindCluster; k < kindCount; k++ {
		record := byNumber[k].codec.New()
		codectest.Fill(r, record, 1)
		switch record := record.(type) {
		case *autoscaling.Cluster:
			record.Hold = nil // it would refuse the others
			tx.PutCluster(record)
		case *autoscaling.Node:
			record.ID = "node-1"
			tx.PutNode(record)
		case *autoscaling.ProviderStore:
			tx.PutProviderStore(record)
		case *autoscaling.Configuration:
			record.UID = c
			tx.PutConfiguration(record)
		case *autoscaling.ConfigurationVersion:
			record.Configuration = c
			tx.PutConfigurationVersion(record)
		case *autoscaling.Group:
			record.UID, record.State = g, autoscaling.GroupActive
			tx.PutGroup(record)
		case *autoscaling.Rule:
			record.Group, record.ID = g, "add-two"
			tx.PutRule(record)
		case *autoscaling.AlarmTask:
			record.Group, record.ID = g, "cpu-high"
			tx.PutAlarmTask(record)
		case *autoscaling.ScheduledTask:
			record.Group, record.ID = g, "morning"
			tx.PutScheduledTask(record)
		case *autoscaling.Instance:
			record.Group, record.ID, record.State = g, "i-0a1b2c3d4e5f60718", autoscaling.InService
			tx.PutInstance(record)
			ended := *record
			ended.ID, ended.State = "i-1a1b2c3d4e5f60718", autoscaling.Terminated
			tx.PutInstance(&ended)
		case *autoscaling.Activity:
			record.Group, record.ID = g, 42
			tx.PutActivity(record)
		case *autoscaling.Request:
			record.Namespace, record.ID = "default", "request-1"
			tx.PutRequest(record)
		case *autoscaling.Orphan:
			record.Provider, record.Instance = "sim", "i-2a1b2c3d4e5f60718"
			tx.PutOrphan(record)
		case *autoscaling.Event:
			tx.Principal = record.Principal
			tx.Emit(*record)
		case *groupEvent:
			record.Group = g
			tx.put(kindGroupEvent, record)
		case *autoscaling.LifecycleHook:
			record.Group, record.ID = g, "warm-up"
			tx.PutLifecycleHook(record)
		case *autoscaling.Notification:
			record.Group, record.ID = g, "tell-all"
			tx.PutNotification(record)
		case *autoscaling.NotificationTarget:
			record.UID = n
			tx.PutNotificationTarget(record)
		case *autoscaling.Delivery:
			record.Target, record.ID, record.State = n, 7, autoscaling.DeliveryPending
			tx.PutDelivery(record)
			dead := *record
			dead.ID, dead.State = 8, autoscaling.DeliveryDead
			tx.PutDelivery(&dead)
		case *autoscaling.Host:
			record.Provider, record.ID = "sim", "h1"
			tx.PutHost(record)
		case *autoscaling.Namespace:
			record.ID = "team-a"
			tx.PutNamespace(record)
		case *autoscaling.Token:
			record.ID = "1a2b3c4d"
			tx.PutToken(record)
		case *autoscaling.Bootstrap:
			tx.PutBootstrap(record)
		case *autoscaling.StateLevel:
			record.Level = StateLevel
			tx.put(kindLevel, record)
		case *autoscaling.RuleModel:
			record.Group, record.Rule = g, "add-two"
			tx.put(kindModel, record)
		case *autoscaling.SlotBlock:
			record.Group, record.Rule = g, "add-two"
			tx.put(kindSlots, record)
		case *autoscaling.SizeBlock:
			tx.put(kindSizes, record)
		case *autoscaling.CostDay:
			tx.put(kindCost, record)
		case *autoscaling.StagedPart:
			record.Number = 1
			tx.put(kindStaged, record)
		case *autoscaling.Secret:
			tx.PutSecret(record)
		case *autoscaling.Certificate:
			tx.PutCertificate(record)
		case *autoscaling.ACMEAccount:
			tx.PutACMEAccount(record)
		case *autoscaling.VolumeHome:
			tx.PutVolumeHome(record)
		case *autoscaling.VolumeOwner:
			tx.PutVolumeOwner(record)
		case *autoscaling.BackupRecord:
			tx.put(kindBackup, record)
		case *autoscaling.BackupRepository:
			tx.PutBackupRepository(record)
		case *autoscaling.PushedImage:
			tx.PutPushedImage(record)
		case *autoscaling.MetricSource:
			tx.PutMetricSource(record)
		case *autoscaling.HostMemory:
			tx.PutHostMemory(record)
		case *autoscaling.AlertLedger:
			tx.PutAlertLedger(record)
		case *autoscaling.InstanceKey:
			tx.PutInstanceKey(record)
		case *autoscaling.Released:
			record.Provider, record.MachineID = "sim", "m-1"
			tx.PutReleased(record)
		}
	}
}

// writeGoldenFile writes a file that does not exist yet.
func writeGoldenFile(t *testing.T, file string, b []byte) {
	t.Helper()
	if _, err := os.Stat(filepath.Join("testdata", file)); err == nil {
		return
	}
	if err := os.MkdirAll("testdata", 0o777); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join("testdata", file), b, 0o666); err != nil {
		t.Fatal(err)
	}
}
