# The environment of the jobs of tests/run.sh. An inherited variable such as PYTHONUNBUFFERED can hide a fault that users meet.

is_passed_on() { # VARIABLE
	case $1 in
	# What the programs read, or set for a script. The other SC_ variables are the tests' own settings.
	SC_*_OPTIONS | SC_S3_* | SC_TOKEN | SC_BROKER_URL | SC_LASTING_ERRORS | SC_SERVICE | SC_BOOT_ID | SC_FAULT) false ;;
	SC_CHANNEL | SC_CURSOR | SC_FIRST_OFFSET | SC_LOG | SC_OFFSET | SC_OUTAGE | SC_REFERENCE | SC_SUBJECT | SC_UID | SC_URL) false ;;
	SC_FAILED_LIST) false ;; # not for the runs that a test starts
	SC_* | PATH | HOME | TMPDIR | LD_LIBRARY_PATH | *SAN_OPTIONS | BATS_TEST_TIMEOUT) true ;;
	CC | CPPFLAGS | CFLAGS | LDFLAGS | WERROR | JOBS | DPKG_DEB_COMPRESSOR_TYPE) true ;; # for the tests that call make
	*) false ;;
	esac
}

is_registry_setting() { # VARIABLE
	case ${1^^} in
	*_PROXY | SSL_CERT_* | CURL_CA_BUNDLE | REQUESTS_CA_BUNDLE | NODE_EXTRA_CA_CERTS | GIT_SSL_* | NETRC | XDG_CONFIG_*) true ;;
	PIP_* | NPM_CONFIG_* | COREPACK_* | CONDA* | MAMBA* | MAVEN_* | JAVA_* | APT_CONFIG | DEBIAN_FRONTEND) true ;;
	GOPROXY | GONOPROXY | GOSUMDB | GONOSUMDB | GOPRIVATE | GOINSECURE | GOAUTH | GOENV | GOFLAGS) true ;;
	*) false ;;
	esac
}

installs_packages() { [[ $1 == @(interop/setup|interop/iceberg-java|package/*|toolchain/*) ]]; } # SUITE/NAME

# Set environment to the arguments of `env -i` for a job.
select_environment() { # SUITE/NAME
	local variable direct=${no_proxy:-${NO_PROXY-}}

	environment=(LANG=C.UTF-8 TERM=xterm "SHELL=$BASH")
	for variable in $(compgen -e); do
		if is_passed_on "$variable" || { installs_packages "$1" && is_registry_setting "$variable"; }; then
			environment+=("$variable=${!variable}")
		fi
	done
	if installs_packages "$1"; then
		environment+=({no_proxy,NO_PROXY}"=${direct:+$direct,}localhost,127.0.0.1,::1")
	fi
}
