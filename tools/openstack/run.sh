#!/bin/bash
# run.sh COMMAND...: runs the command beside Keystone, Placement, Glance, Neutron and Nova, whose hypervisor is fake.
# It needs root. Namespaces leave only loopback to reach, and end all processes with the command.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
cache=${XDG_CACHE_HOME:-$HOME/.cache}/as-openstack
if [ -z "${OPENSTACK_TEST_DIR:-}" ]; then
	"$here/install.sh" "$cache"
	dir=$(mktemp -d)
	echo "Starting OpenStack. Its logs stay in $dir after a failure."
	OPENSTACK_TEST_DIR=$dir setpriv --pdeathsig KILL unshare --net --pid --mount-proc --kill-child "$0" "$@"
	exec rm -r "$dir"
fi
trap 'exit 130' INT TERM # the first process of a namespace ignores signals without a handler
ip link set lo up
unset {http,https,all}_proxy {HTTP,HTTPS,ALL}_PROXY
export OPENSTACK_TEST_URL=http://127.0.0.1:5000/v3 OPENSTACK_TEST_NEWEST_CLIENT=$cache/newest/openstack
dir=$OPENSTACK_TEST_DIR root=$cache/root keystone=$OPENSTACK_TEST_URL
cd "$dir"
mkdir images instances

# configure SERVICE WORD...: writes a line for each word, and what all services share.
configure() {
	printf '%s\n' '[DEFAULT]' bind_host=127.0.0.1 transport_url=fake:/ "state_path=$dir" "${@:2}" \
		'[database]' "connection=sqlite:///$dir/$1.db" sqlite_synchronous=false '[oslo_concurrency]' "lock_path=$dir" \
		'[keystone_authtoken]' "www_authenticate_uri=$keystone" interface=public "${login[@]}" >"$1.conf"
}
paste_file() { find "$root/etc" "$root/usr/share" -path "*/$1*" -name '*api-paste.ini' -print -quit; }
login=(auth_type=password "auth_url=$keystone" {username,project_name}=admin password=test {user,project}_domain_id=default)
configure keystone '[identity]' password_hash_rounds=4 '[fernet_tokens]' "key_repository=$dir/keys" \
	'[fernet_receipts]' "key_repository=$dir/keys" '[credential]' "key_repository=$dir/keys"
configure placement '[placement_database]' "connection=sqlite:///$dir/placement.db" sync_on_startup=true
configure glance workers=0 '[glance_store]' "filesystem_store_datadir=$dir/images" \
	'[paste_deploy]' flavor=keystone "config_file=$(paste_file glance)"
configure neutron core_plugin=ml2 {api,rpc}_workers=0 "api_paste_config=$(paste_file neutron)" \
	notify_nova_on_port_{status,data}_changes=false dhcp_agent_notification=false \
	'[ml2]' type_drivers=local tenant_network_types=local mechanism_drivers=test
# Neutron's test driver binds ports only on a host of this name. Short pages exercise paging, and with a short cache
# Nova notices a revoked token.
configure nova host=host-ovs-no_filter {my_ip,osapi_compute_listen}=127.0.0.1 compute_driver=fake.FakeDriver \
	'[api]' max_limit=5 '[keystone_authtoken]' token_cache_time=10 '[vnc]' enabled=false \
	'[wsgi]' "api_paste_config=$(paste_file nova)" '[api_database]' "connection=sqlite:///$dir/nova_api.db" \
	'[placement]' "${login[@]}" '[neutron]' "${login[@]}"

# -O turns off the assertions of Neutron's test driver.
python() {
	local lib
	lib=$root/usr/lib/$(uname -m)-linux-gnu
	PYTHONPATH=$root/usr/lib/python3/dist-packages LD_LIBRARY_PATH=$lib:$lib/blas:$lib/lapack /usr/bin/python3 -O "$@"
}
manage() { python -c "from $1.cmd.manage import main; exit(main())" --config-file "$1.conf" "${@:2}" >>"$1.log" 2>&1; }
start() { python "$here/services.py" "$1" >>"$1.log" 2>&1 </dev/null & }
await() { curl -s -o /dev/null -m 300 --retry 600 --retry-delay 1 --retry-max-time 600 --retry-connrefused "127.0.0.1:$1"; }
post() { curl -fsS "$keystone/$1" -H "X-Auth-Token: ${token:-}" --json "${@:2}"; }

# Without WAL, the services lock themselves out of SQLite.
for db in keystone placement glance neutron nova nova_api cell0; do
	python -S -c "import sqlite3; sqlite3.connect('$db.db').execute('pragma journal_mode=wal')"
done
{
	manage nova api_db sync
	manage nova cell_v2 map_cell0 --database_connection "sqlite:///$dir/cell0.db"
	manage nova cell_v2 create_cell --name cell1
	manage nova db sync
} &
nova_schemas=$!
manage glance db_sync && start glance &
start placement
start neutron
manage keystone db_sync
manage keystone fernet_setup --keystone-user root --keystone-group root
manage keystone bootstrap --bootstrap-password test --bootstrap-region-id r1 --bootstrap-{public,internal}-url="$keystone"
start keystone
await 5000
admin='"name": "admin", "domain": {"id": "default"}'
token=$(post auth/tokens '{"auth": {"scope": {"project": {'"$admin"'}}, "identity": {"methods": ["password"],
	"password": {"user": {'"$admin"', "password": "test"}}}}}' -o /dev/null -w '%header{x-subject-token}')
for service in compute=8774/v2.1 placement=8778 image=9292 network=9696; do
	id=$(post services '{"service": {"type": "'"${service%=*}"'"}}' | grep -oP '"id": "\K\w+')
	post endpoints '{"endpoint": {"service_id": "'"$id"'", "interface": "public", "region_id": "r1",
		"url": "http://127.0.0.1:'"${service#*=}"'"}}' -o /dev/null
done
wait "$nova_schemas"
await 8778
start nova
for port in 9292 9696 8774; do await "$port"; done
echo "OpenStack is up after $SECONDS s."
cd "$OLDPWD"
"$@"
