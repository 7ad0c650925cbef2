# A private network for a test. Load it after common.

# isolate_network [SHELL_COMMAND]: sets in_network, which runs a command in a new network that has only loopback.
# SHELL_COMMAND configures that network further. Fails if no such network can be created.
isolate_network() {
	local create=(unshare --net) enter=(--net) configure="ip link set lo up && ${1:-true}"

	if ! unshare --net true 2>/dev/null; then
		create+=(--map-root-user) enter+=(--user --preserve-credentials)
	fi
	"${create[@]}" sh -c "$configure" 2>/dev/null || return 1
	start network "${create[@]}" sh -c "$configure && echo \$\$ && exec sleep 600"
	wait_for test -s network.out || return 1
	in_network=(nsenter --target "$(<network.out)" "${enter[@]}")
	[[ $("${in_network[@]}" ip -brief link show up | cut -d ' ' -f 1) == lo ]]
}
