package translate

// Effect is what becomes of a key.
type Effect string

const (
	// Translated keys reach the manifests. Each key below one has a row of its own.
	Translated Effect = "translated"
	// Unneeded keys change nothing that a container of AS would notice, and get no warning.
	Unneeded Effect = "not needed"
	// Ignored keys get a warning.
	Ignored Effect = "warning"
	// Refused keys stop the translation.
	Refused Effect = "refused"
)

// Key is a row of the table. Unless it is Translated, it also stands for the keys below it.
type Key struct {
	// Names are paths that are separated by spaces. They leave out the names that the user chooses.
	Names  string
	Effect Effect
	// Text is the result or, as in the message, the consequence or the remedy.
	Text string
	// Harmless are the values, separated by spaces, that mean what AS does anyway.
	Harmless string
}

// Section has the keys of one part of a file.
type Section struct {
	Title, Prefix string
	Keys          []Key
}

const removeIt = "remove it, or run that service outside AS"

// Keys decides what becomes of each key of a Compose file. docs/reference/compose-keys.md is generated from it.
var Keys = []Section{
	{"The project", "", []Key{
		{"name", Translated, "the namespace, and the prefix of the volumes", ""},
		{"services volumes networks configs secrets", Translated, "see below", ""},
		{"include", Unneeded, "local files are merged first; a remote one is refused", ""},
		{"version models", Unneeded, "no effect of its own", ""},
		{"jobs", Ignored, "they do not run; use asctl job run, or a scheduled task", ""},
	}},
	{"A service", "services.", serviceKeys},
	{"A declared volume", "volumes.", []Key{
		{"name", Translated, "the volume's name; by default `PROJECT_KEY`, as in Compose", ""},
		{"external external.name", Translated, "the volume keeps its name, and `apply` refuses to start a single container without it", ""},
		{"driver driver_opts", Refused,
			"create the volume on its host with docker volume create, and declare it as external; " +
				"AS cannot move such a volume, or restore into it", "local"},
		{"labels", Ignored, "the volume gets none", ""},
	}},
	{"A declared network", "networks.", []Key{
		{"name attachable labels", Unneeded, "a namespace has one network", ""},
		{"external", Ignored, "services reach by name only those of their namespace", ""},
		{"internal", Ignored, "the containers can reach the internet", ""},
		{"driver driver_opts ipam enable_ipv6", Ignored, "AS sets up the network", "bridge overlay"},
		{"enable_ipv4", Unneeded, "containers always have IPv4", ""},
	}},
	{"A declared config", "configs.", []Key{
		{"file content environment", Translated, "the content; a secret if it has the value of a variable", ""},
		{"external external.name", Translated, "refused if a service uses it", ""},
		{"name labels", Unneeded, "the container sees only the file", ""},
		{"template_driver", Ignored, "the content is copied as it is", ""},
	}},
	{"A declared secret", "secrets.", []Key{
		{"file environment", Translated, "the value of a secret", ""},
		{"external external.name name", Translated, "the secret of that name in the namespace, which you set", ""},
		{"labels", Unneeded, "the container sees only the file", ""},
		{"driver driver_opts template_driver", Ignored, "the value is copied as it is", ""},
	}},
}

var serviceKeys = []Key{
	{"image", Translated, "`image`; an unchanged tag keeps its digest", ""},
	{"build", Translated, "`docker compose build` reads it, and the image is [pushed to the cluster](../applications/builds.md); " +
		"with `image`, only after `--build`", ""},
	{"entrypoint", Translated, "`command`; an empty one clears the image's", ""},
	{"command", Translated, "`args`", ""},
	{"environment env_file env_file.path env_file.required env_file.format", Translated,
		"`env` for text of a Compose file, and `secretEnv` for each other value that is not empty", ""},
	{"user init working_dir stop_signal extra_hosts shm_size ulimits ulimits.soft ulimits.hard", Translated,
		"the key of `providerConfig` that means the same", ""},
	{"hostname", Translated, "`providerConfig.hostname`, and a service name if it has no dot", ""},
	{"stop_grace_period", Translated, "`stopTimeout`, from 1s to 1h; 10s by default", ""},
	{"healthcheck healthcheck.test healthcheck.interval healthcheck.timeout healthcheck.retries " +
		"healthcheck.start_period healthcheck.disable", Translated,
		"`providerConfig.healthCommand`, and a `launchTimeout` that is long enough; AS replaces an unhealthy container", ""},
	{"healthcheck.start_interval", Ignored, "the engine's default applies", ""},
	{"cpus mem_limit deploy.resources deploy.resources.limits deploy.resources.limits.cpus deploy.resources.limits.memory",
		Translated, "`cpuMillis` and `memoryMib`, which are also reserved on the host; memory has no swap", ""},
	{"deploy deploy.replicas scale", Translated, "`minSize` and `maxSize`", ""},
	{"deploy.resources.reservations", Translated, "see its keys", ""},
	{"mem_reservation deploy.resources.reservations.memory", Translated,
		"without a limit, `apply` sets the group's `memoryReservationMib`; " +
			"a value above the limit or above every host gets a warning, and is ignored", ""},
	{"deploy.resources.reservations.cpus", Ignored, "AS reserves what the limits allow", "0"},
	{"restart deploy.restart_policy deploy.restart_policy.condition", Translated,
		"AS replaces each container that exits; `no`, `none` and `on-failure` need `x-as.once`", ""},
	{"deploy.restart_policy.delay deploy.restart_policy.max_attempts deploy.restart_policy.window", Ignored,
		"AS retries with its own backoff", ""},
	{"depends_on depends_on.condition depends_on.required", Translated,
		"the order of `apply`; one that is awaited with `service_completed_successfully` runs once for each version", ""},
	{"depends_on.restart", Ignored, "the service runs on when the other one is replaced", ""},
	{"ports ports.target ports.protocol expose", Translated, "`ports`, behind the service's names; UDP gets a warning",
		""},
	{"ports.published ports.host_ip ports.mode ports.name ports.app_protocol", Unneeded,
		"a port is not published, and gets a warning; `--hostname` puts it behind the pool", ""},
	{"container_name links networks networks.aliases", Translated, "`serviceNames`; networks separate nothing", ""},
	{"networks.ipv4_address networks.ipv6_address networks.link_local_ips networks.mac_address mac_address " +
		"networks.interface_name networks.driver_opts networks.priority networks.gw_priority", Ignored,
		"AS sets up the network; use the service's name", ""},
	{"networks.use_service_name_alias", Unneeded, "a service always has its name", ""},
	{"volumes volumes.type volumes.source volumes.target volumes.read_only volumes.volume volumes.bind", Translated,
		"see [Mounts](#mounts)", ""},
	{"volumes.consistency volumes.bind.create_host_path volumes.bind.selinux volumes.bind.propagation " +
		"volumes.bind.recursive volumes.tmpfs volumes.image", Unneeded, "the type of the mount decides", ""},
	{"volumes.volume.nocopy", Ignored, "a new volume gets the image's files", ""},
	{"volumes.volume.labels", Ignored, "the volume gets none", ""},
	{"volumes.volume.subpath", Refused, "mount the whole volume, or declare one for each directory", ""},
	{"volumes_from", Refused, "declare named volumes, and mount them in both services", ""},
	{"configs configs.source configs.target configs.mode secrets secrets.source secrets.target secrets.mode", Translated,
		"`files`, by default with the mode of their source; those of `secrets` come from a secret", ""},
	{"configs.uid configs.gid secrets.uid secrets.gid", Ignored, "the file belongs to the container's user", ""},
	{"deploy.update_config deploy.update_config.order", Translated,
		"with `start-first`, a single service without data deploys without a gap; otherwise it stops first, unless it has " +
			"a host name", ""},
	{"post_start post_start.command post_start.user post_start.working_dir post_start.environment", Translated,
		"a [hook](../applications/compose-hooks.md) for each entry, which runs before the container gets traffic", ""},
	{"pre_stop pre_stop.command pre_stop.user pre_stop.working_dir pre_stop.environment", Translated,
		"a [hook](../applications/compose-hooks.md) for each entry, which runs before the stop signal", ""},
	{"x-as", Translated, "see [x-as](#x-as)", ""},
	{"extends profiles", Unneeded, "resolved first, as by Compose", ""},
	{"attach develop", Unneeded, "only for `docker compose` itself", ""},
	{"tty stdin_open", Ignored, "the container has no terminal", ""},
	{"labels label_file annotations deploy.labels", Ignored, "the container gets only the labels of AS", ""},
	{"logging", Ignored, "the provider's settings apply; asctl instance logs shows the output", ""},
	{"pull_policy pull_refresh_after", Ignored,
		"an unchanged tag keeps its digest; asctl group refresh GROUP --all pulls it again",
		"missing if_not_present"},
	{"platform", Ignored, "only a build heeds it, and a host pulls for its own platform; x-as.hostSelector chooses hosts", ""},
	{"read_only tmpfs", Translated, "`providerConfig.readOnly` and `tmpfs`; both get a warning instead if the service has " +
		"configs, secrets or bound files, and so does `tmpfs` without `read_only`", ""},
	{"cap_drop cap_add", Translated, "`providerConfig.capDrop` and `capAdd`; a capability beyond Docker's defaults gets " +
		"a warning, and so does `NET_RAW`, which private ports withhold", ""},
	{"security_opt", Translated, "`providerConfig.noNewPrivileges`; other options get a warning", ""},
	{"userns_mode group_add sysctls umask", Ignored, "the container has Docker's defaults", ""},
	{"dns dns_opt dns_search domainname", Ignored, "the container has the DNS settings of its host", ""},
	{"external_links", Ignored, "services reach by name only those of their namespace", ""},
	{"cpu_count cpu_percent cpu_period cpu_quota cpu_rt_period cpu_rt_runtime cpu_shares cpuset mem_swappiness " +
		"memswap_limit oom_kill_disable oom_score_adj pids_limit deploy.resources.limits.pids blkio_config storage_opt " +
		"cgroup_parent", Ignored, "AS limits only cpus and memory", ""},
	{"runtime isolation credential_spec", Ignored, "the engine's default applies", "runc default"},
	{"deploy.mode deploy.endpoint_mode deploy.placement deploy.resources.reservations.generic_resources", Ignored,
		"AS places replicas itself; x-as.hostSelector chooses hosts", "replicated vip"},
	{"deploy.update_config.parallelism deploy.update_config.delay deploy.update_config.failure_action " +
		"deploy.update_config.monitor deploy.update_config.max_failure_ratio deploy.rollback_config",
		Ignored, "set rollout in x-as.group", ""},
	{"pre_start", Ignored, "it does not run; set rollout.preDeploy in x-as.group", ""},
	{"post_start.privileged pre_stop.privileged", Ignored, "the command runs with the container's own privileges", "false"},
	{"network_mode", Refused, "remove it, and reach other services by their names", "bridge"},
	{"privileged pid ipc uts cgroup use_api_socket", Refused, "a container gets no access to its host; " + removeIt,
		"private shareable"},
	{"devices device_cgroup_rules gpus deploy.resources.reservations.devices", Refused,
		"a container gets no devices; " + removeIt, ""},
	{"provider models", Refused, "AS runs only containers; " + removeIt, ""},
}
