# bash completion for sc-capture; made by: sc-capture --print-completion bash
# shellcheck shell=bash
_sc_capture() {
	local cur=${COMP_WORDS[COMP_CWORD]} prev=${COMP_WORDS[COMP_CWORD - 1]}
	local options='' verbs='' paths=0 kind='' words=''
	COMPREPLY=()
	if [[ $cur == '=' ]]; then
		cur=''
	elif [[ $prev == '=' ]]; then
		prev=${COMP_WORDS[COMP_CWORD - 2]}
	fi
		options='--url --url-cmd --cmd-timeout --source-cmd --sse --envelope --data -s --send --send-file --send-follow --send-cmd --send-delay --send-encoding --reply --reply-stored --heartbeat --heartbeat-every --heartbeat-from --decode --dictionary --split --binary --text -m --map -r --raw --stamp --events --log --schema --evolve --skip-bad --store --lease-ttl --commit-interval --keep-store --poll --max-lag --standby --standby-url --standby-key --resume --resume-start --resume-from --resume-ordered --resume-reset-on --resume-reset-after --sequence --on-gap --reconnect-on --idle-rows -n --count --for --until-idle --exit-on --exit-on-close --exit-status --metrics-file --metrics-interval -H --header --header-file -T --token-file --user-file --origin --subprotocol --user-agent --ca --cert --key --server-name -k --insecure --proxy --connect-timeout -z --compress --upgrade-timeout --ping --pong-timeout -i --idle --max-message --read-ahead --retry --retry-for --retry-wait --retry-refused -v --verbose -q --quiet --json --options-file -h --help --version'
		paths=0
		case $prev in
		--url) kind=none ;;
		--url-cmd) kind=files ;;
		--cmd-timeout) kind=words words='none' ;;
		--source-cmd) kind=files ;;
		--data) kind=none ;;
		-s | --send) kind=none ;;
		--send-file) kind=files ;;
		--send-cmd) kind=files ;;
		--send-delay) kind=none ;;
		--send-encoding) kind=words words='text escaped base64' ;;
		--reply) kind=none ;;
		--reply-stored) kind=none ;;
		--heartbeat) kind=none ;;
		--heartbeat-every) kind=none ;;
		--heartbeat-from) kind=none ;;
		--decode) kind=words words='none gzip deflate zstd' ;;
		--dictionary) kind=files ;;
		--split) kind=none ;;
		--binary) kind=words words='base64 drop text' ;;
		-m | --map) kind=none ;;
		-r | --raw) kind=none ;;
		--stamp) kind=none ;;
		--events) kind=none ;;
		--log) kind=files ;;
		--schema) kind=files ;;
		--skip-bad) kind=files ;;
		--store) kind=none ;;
		--lease-ttl) kind=none ;;
		--commit-interval) kind=none ;;
		--keep-store) kind=none ;;
		--poll) kind=none ;;
		--max-lag) kind=none ;;
		--standby-url) kind=none ;;
		--standby-key) kind=none ;;
		--resume) kind=none ;;
		--resume-start) kind=none ;;
		--resume-from) kind=files ;;
		--resume-reset-on) kind=none ;;
		--resume-reset-after) kind=none ;;
		--sequence) kind=none ;;
		--on-gap) kind=words words='warn reconnect exit' ;;
		--reconnect-on) kind=none ;;
		-n | --count) kind=none ;;
		--for) kind=words words='none' ;;
		--until-idle) kind=words words='none' ;;
		--exit-on) kind=none ;;
		--exit-on-close) kind=none ;;
		--exit-status) kind=none ;;
		--metrics-file) kind=files ;;
		--metrics-interval) kind=none ;;
		-H | --header) kind=none ;;
		--header-file) kind=files ;;
		-T | --token-file) kind=files ;;
		--user-file) kind=files ;;
		--origin) kind=none ;;
		--subprotocol) kind=none ;;
		--user-agent) kind=none ;;
		--ca) kind=files ;;
		--cert) kind=files ;;
		--key) kind=files ;;
		--server-name) kind=none ;;
		--proxy) kind=none ;;
		--connect-timeout) kind=words words='none' ;;
		--upgrade-timeout) kind=words words='none' ;;
		--ping) kind=words words='none' ;;
		--pong-timeout) kind=words words='none' ;;
		-i | --idle) kind=words words='none' ;;
		--max-message) kind=none ;;
		--read-ahead) kind=none ;;
		--retry) kind=none ;;
		--retry-for) kind=words words='none' ;;
		--retry-wait) kind=none ;;
		--options-file) kind=files ;;
		esac
	case $kind in
	none) return 0 ;;
	words) mapfile -t COMPREPLY < <(compgen -W "$words" -- "$cur") ;;
	files)
		compopt -o filenames 2>/dev/null
		mapfile -t COMPREPLY < <(compgen -f -- "$cur")
		;;
	*)
		if [[ $cur == -* ]]; then
			mapfile -t COMPREPLY < <(compgen -W "$options" -- "$cur")
		elif [[ -n $verbs ]]; then
			mapfile -t COMPREPLY < <(compgen -W "$verbs" -- "$cur")
		elif ((paths)); then
			compopt -o filenames 2>/dev/null
			mapfile -t COMPREPLY < <(compgen -f -- "$cur")
		fi
		;;
	esac
	return 0
}
complete -F _sc_capture sc-capture
