# bash completion for sc-sql; made by: sc-sql --print-completion bash
# shellcheck shell=bash
_sc_sql() {
	local cur=${COMP_WORDS[COMP_CWORD]} prev=${COMP_WORDS[COMP_CWORD - 1]}
	local options='' verbs='' paths=0 kind='' words=''
	COMPREPLY=()
	if [[ $cur == '=' ]]; then
		cur=''
	elif [[ $prev == '=' ]]; then
		prev=${COMP_WORDS[COMP_CWORD - 2]}
	fi
		options='--file --infer --allow-dir --memory --threads --from --to -S --since -U --until -N --last --segments-only --format --keep-formulas -A --archive --cache-dir --cache-size --retry --retry-for --ca -v --verbose -q --quiet --json --options-file -h --help --version'
		paths=1
		case $prev in
		--file) kind=files ;;
		--allow-dir) kind=files ;;
		--memory) kind=none ;;
		--threads) kind=none ;;
		--from) kind=words words='earliest' ;;
		--to) kind=none ;;
		-S | --since) kind=none ;;
		-U | --until) kind=none ;;
		-N | --last) kind=none ;;
		--format) kind=words words='json csv table rows parquet arrow' ;;
		-A | --archive) kind=files ;;
		--cache-dir) kind=files ;;
		--cache-size) kind=none ;;
		--retry) kind=none ;;
		--retry-for) kind=none ;;
		--ca) kind=files ;;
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
complete -F _sc_sql sc-sql
