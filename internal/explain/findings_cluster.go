package explain

import (
	"strings"

	"github.com/asctl/as/internal/autoscaling"
)

// clusterWords completes the message of a condition of a node or of the cluster.
type clusterWords struct {
	severity Severity
	cause    string
	next     string
	command  string
}

var clusterConditions = map[autoscaling.ConditionType]clusterWords{
	"DISK_UNWRITABLE": {
		Error, "a write to the data directory failed or has not returned: the disk is full or failing, or the storage is unreachable",
		"the node rejoins when its disk works: it opens the directory again every 10 s after a failed write, " +
			"and waits for a hanging one; until then the cluster tolerates one failure less", "cluster status",
	},
	"WRITER_STUCK": {
		Error, "asserver has a bug; please report it with the stack in the node's log",
		"the operation has changed nothing; the node leads only if no other voter can, and needs a restart",
		"cluster status",
	},
	"STATE_NOT_SAVED": {
		Error, "the disk of the node's data directory is too full for a snapshot, or the file's name is taken",
		"the file is the only way back, so the state is migrated only when a voter has saved it; until then only an older node can lead",
		"cluster status",
	},
	"DISK_LOW": {
		Warning, "", "a node with a full disk leaves the cluster; a leader hands over to a node with space", "cluster status",
	},
	"DESCRIPTORS_LOW": {
		Warning, "the node has many connections, or a low limit of open files (ulimit -n)",
		"without descriptors the node can neither connect nor launch; a leader hands over to another node", "cluster status",
	},
	"NODE_UNREACHABLE": {
		Error, "the node's process is not running, or the network between the nodes is interrupted",
		"the other nodes continue while they are a majority; until the node is back, the cluster tolerates one failure less",
		"cluster status",
	},
	"NODE_LAGGING": {
		Warning, "the node has just started or is overloaded, or its disk is slow or broken",
		"the node catches up by itself; until then the cluster tolerates one failure less", "cluster status",
	},
	"POOL_NOT_SERVED": {
		Error, "another program uses the address, or the host does not have it",
		"the node tries again every second; until it succeeds, clients cannot reach the pool there", "cluster status",
	},
	"BACKUP_FAILED": {
		Warning, "the directory of backups is missing or not writable, or its disk is full",
		"the node tries again every minute; the cluster works on, but the node's newest backup grows old", "cluster status",
	},
	"LAYERS_NOT_STORED": {
		Warning, "the disk of the node's data directory is nearly full, or broken",
		"the node tries again every few seconds; until then the images have one copy less, and it cannot load them as the leader",
		"image list -A",
	},
	"AUDIT_FAILED": {
		Error, "the disk of the audit log is full, slow or broken",
		"calls are refused if the log is required; otherwise their lines are lost, and the service goes on", "cluster status",
	},
	"CERTIFICATE_EXPIRING": {
		Warning, "a certificate of the node, an authority, a provider or a pool was not replaced in time",
		"once it has expired, new connections fail; replace the file: only the ca-file of a provider or issuer needs " +
			`a restart; if "asctl cluster up" built the cluster, running it again renews the certificates of the nodes`,
		"cluster status",
	},
	"CERTIFICATE_REJECTED": {
		Warning, "", "clients may refuse to connect to the pool; the node reads replaced files without a restart",
		"cluster status",
	},
	"INSTANCES_NOT_ISOLATED": {
		Warning, "a compute provider of type process has no run-as",
		"a command in an instance can do everything that a node can; set run-as on all nodes, for which asserver must be root",
		"cluster status",
	},
	"PROVIDERS_DIFFER": {
		Warning, "the nodes have different configuration files",
		"instances wait while the leader does not have their provider, pool or access list", "cluster status",
	},
	"MASTER_KEYS_DIFFER": {
		Warning, "the nodes have different master-key files, or a new key has not reached all of them yet",
		"a leader cannot open what was sealed with a key that it lacks; give all nodes the same file, which they read without a restart",
		"cluster status",
	},
	"MASTER_KEY_UNUSABLE": {
		Error, "the node's master-key is not set, cannot be read, or lacks the key of secrets or access keys",
		"the node refuses those access keys; instances that need those secrets wait unless a voter with the key can lead; " +
			"add the key, or set the secrets again and revoke the access keys",
		"secret list",
	},
	"CLOCKS_DIFFER": {
		Warning, "the clock of a node is not synchronized",
		"the cluster's time follows the median of the clocks, and is right while most of them are", "cluster status",
	},
	"STATES_DIFFER": {
		Error, "the memory of a machine is faulty, or asserver has a bug, which please report",
		"a node whose state differs from that of a majority of the voters stops, and takes over their state when it is " +
			"started again; without a majority nothing happens", "cluster status",
	},
	autoscaling.ConditionRestored: {
		Error, "the state may be older than the machines that run",
		"nothing is launched, changed or removed until an administrator decides: --adopt takes over the machines of the state, " +
			"--abandon leaves them alone and launches new ones", "cluster confirm-restore --adopt",
	},
	"CLUSTER_REPLACED": {
		Error, "the cluster was recovered or restored without these nodes, which were then started with their old data",
		"these nodes launch, remove and send nothing; if the later cluster no longer exists, stop them and run \"asserver recover\" on one",
		"cluster status",
	},
	"REPLACED_NODES_RUNNING": {
		Error, "nodes that a recovery left behind were started with their old data",
		"they stop acting unless their release is too old for that; stop them, empty their data directories, and add them again",
		"cluster status",
	},
	"FREQUENT_ELECTIONS": {
		Warning, "the nodes are short of CPU or paused, their disks or the network between them stall, or they crash and restart",
		"each election delays changes and launches, and a node that stands still also holds up its built-in balancer; " +
			"check the load and the logs of the nodes' hosts, and keep busy instances off them",
		"cluster status",
	},
	"NO_LEADER": {
		Error, "there is no majority of nodes that can write and reach each other",
		"nothing is changed, launched or stopped until there is a majority again", "cluster status",
	},
}

// NodeCondition is a condition of a node or, if Node is empty, of the cluster.
type NodeCondition struct {
	Node string
	autoscaling.Condition
}

// ClusterFindings returns what is wrong with the cluster's nodes, the worst first.
func ClusterFindings(conditions []NodeCondition) []Finding {
	f := &finder{}
	for _, c := range conditions {
		// Nodes report both under one type, because an older node takes a peer with an unknown type for unhealthy.
		if c.Type == "CERTIFICATE_EXPIRING" && c.Reason == "REJECTED" {
			c.Type = "CERTIFICATE_REJECTED"
		}
		w, known := clusterConditions[c.Type]
		if !known {
			w = clusterWords{severity: Warning, command: "cluster status"}
		}
		resource := "cluster"
		if c.Node != "" {
			resource = "nodes/" + c.Node
		}
		problem := c.Message.String()
		if c.Node != "" && !strings.Contains(problem, c.Node) {
			problem = "node " + c.Node + ": " + problem
		}
		f.add(Finding{
			Kind: string(c.Type), Severity: w.severity, Resource: resource, Problem: problem,
			Cause: w.cause, Next: w.next, Command: "asctl " + w.command, Since: c.Time,
		})
	}
	return f.sorted()
}
