# What is installed, built below OUT/install: libsc, and the programs without their test hooks.
LIBDIR ?= $(PREFIX)/lib
INCLUDEDIR ?= $(PREFIX)/include
# A cross compiler knows the one for its target.
OBJCOPY ?= $(shell $(CC) -print-prog-name=objcopy)

SONAME := libsc.so.0
# Named after the release, so that installing a later commit replaces the file.
SHARED := libsc.so.$(basename $(VERSION)).0
PUBLIC_HEADERS := error.h log.h streams.h
LIBSC_LIBS := -llmdb -lzstd -lxxhash -lcrypto -lexpat -lpthread
EXPORTS = $(shell grep -o 'sc_[a-z0-9_]*' lib/sc/libsc.map)
BUCKET_EXPORT := sc_streams_open_bucket
BUCKET_MODULE := $(OUT)/install/lib/sc/libsc-bucket-$(VERSION).so
INSTALL_PROGRAMS := $(PROGRAMS:%=$(OUT)/install/bin/%)
INSTALL_LIBRARIES := $(OUT)/install/lib/libsc.a $(OUT)/install/lib/$(SHARED)

# The programs and libsc share these objects. objcopy cannot hide the symbols of an LTO object.
PIC_MODULES := base json kv crypto log/format log durable/wire durable durable/subs sc \
	dl text net/loop store slatedb cluster kv/slate durable/node
PIC_FILES := cli/meter cli/progress cli/say cli/watchdog cli/words net/address net/listen net/url \
	net/http/client/httphead net/http/http net/http/libcurl net/http/sse
PIC_OBJECTS := $(call objects_of,$(wildcard $(PIC_MODULES:%=lib/%/*.c)) $(PIC_FILES:%=lib/%.c))
PIC := -fPIC -fno-semantic-interposition -fno-lto
$(PIC_OBJECTS): ALL_CFLAGS += $(PIC)
$(PIC_OBJECTS): lib/sc/libsc.mk

# Only these are compiled twice. The copies without hooks precede the archive, so the linker ignores its own.
HOOK_SOURCES := lib/archive/format/pages_size.c lib/base/clock.c lib/base/sys.c lib/store/decay.c
HOOKLESS := $(HOOK_SOURCES:%.c=$(OUT)/obj/install/%.o)
$(call objects_of,$(HOOK_SOURCES)): ALL_CFLAGS += -DSC_TEST_HOOKS

define compile_hookless
@mkdir -p $(@D)
$(call say,CC,$< (no test hooks))
$(Q)$(CC) $(ALL_CFLAGS) $(PIC) $(1) $(DEPFLAGS) -c -o $@ $<
endef
$(HOOKLESS): $(OUT)/obj/install/%.o: %.c lib/sc/libsc.mk $(OUT)/used/compile | $(RECORDS)
	$(compile_hookless)
# libsc has its own copy of this, in which a failed expectation does not exit.
$(OUT)/obj/install/libsc-sys.o: lib/base/sys.c lib/sc/libsc.mk $(OUT)/used/compile | $(RECORDS)
	$(call compile_hookless,-DSC_LIBSC)

$(foreach p,$(PROGRAMS),$(eval $(call program_rule,$(OUT)/install/bin/$(p),bin/$(p),-Xlinker --gc-sections)))
$(INSTALL_PROGRAMS): $(HOOKLESS)

# Each part is one object with only the code that its ROOTS reach. All its other symbols are local.
# Buckets are a part of their own, so that only a program that opens one needs expat or reads the environment.
# It is the second member of libsc.a. libsc.so has the loader instead, which loads it as BUCKET_MODULE.
PART := $(OUT)/obj/install/libsc
$(PART)-core.o: ROOTS = $(filter-out $(BUCKET_EXPORT),$(EXPORTS))
$(PART)-bucket.o: ROOTS = $(BUCKET_EXPORT)
$(PART)-loader.o: ROOTS = sc_api_load_bucket
# Discarded code leaves its undefined symbols behind, and these would add dependencies to libsc.so.
LEFTOVERS := --wildcard --strip-unneeded-symbol='XML_*' --strip-unneeded-symbol=__tls_get_addr
# The hookless objects of other modules would bring in code that is not position-independent.
LIBSC_HOOKLESS := $(OUT)/obj/install/lib/base/clock.o $(OUT)/obj/install/libsc-sys.o
$(PART)-bucket.o: $(OUT)/obj/install/lib/store/decay.o
$(PART)-core.o $(PART)-bucket.o $(PART)-loader.o: $(LIBSC_HOOKLESS) $(LIBRARY) lib/sc/libsc.map
	$(call say,LD,$@)
	$(Q)$(CC) -r -nostdlib -Wl,--gc-sections,--force-group-allocation $(ROOTS:%=-u %) -o $@ $(filter %.o,$^) $(LIBRARY)
	$(Q)$(OBJCOPY) $(LEFTOVERS) --redefine-sym sc_api_load_bucket=$(BUCKET_EXPORT) $(ROOTS:%=-G %) -G $(BUCKET_EXPORT) $@

$(OUT)/install/lib/libsc.a: $(PART)-core.o $(PART)-bucket.o
	@mkdir -p $(@D)
	@rm -f $@
	$(call say,AR,$@)
	$(Q)$(AR) rcs $@ $^

$(OUT)/install/lib/$(SHARED): $(PART)-core.o $(PART)-loader.o
	@mkdir -p $(@D)
	@rm -f $(@D)/$(SONAME).*
	$(call say,LD,$@)
	$(Q)$(CC) $(ALL_LDFLAGS) -shared -Wl,-soname,$(SONAME),--version-script,lib/sc/libsc.map,--gc-sections \
		-o $@ $^ $(LIBSC_LIBS)

$(BUCKET_MODULE): $(PART)-bucket.o
	@mkdir -p $(@D)
	@rm -f $(@D)/libsc-bucket-*.so
	$(call say,LD,$@)
	$(Q)$(CC) $(ALL_LDFLAGS) -shared -Wl,--gc-sections -o $@ $< $(LIBSC_LIBS)

ifeq ($(IS_FOREIGN),)
installable: $(INSTALL_PROGRAMS)
installable install-lib: $(INSTALL_LIBRARIES) $(BUCKET_MODULE)
endif
tests: installable

# A directory as sc.pc needs it: relative to the prefix, with its spaces escaped.
pc_escape = $(subst $() ,\ ,$(1))
pc_path = $(call pc_escape,$(subst ^,,$(subst ^$(PREFIX)/,$${prefix}/,^$(1))))

# The module finds SlateDB in its own directory, through a link unless that is PREFIX/lib/sc.
MODULE_DIR = $(DESTDIR)$(LIBDIR)/sc
install-lib:
	install -d "$(DESTDIR)$(LIBDIR)/pkgconfig" "$(DESTDIR)$(INCLUDEDIR)/sc"
	install -m 644 $(PUBLIC_HEADERS:%=lib/sc/%) "$(DESTDIR)$(INCLUDEDIR)/sc/"
	install -m 644 $(INSTALL_LIBRARIES) "$(DESTDIR)$(LIBDIR)/"
	@rm -f "$(MODULE_DIR)"/libsc-bucket-*.so
	install -D -m 644 -t "$(MODULE_DIR)" $(BUCKET_MODULE)
	@[ ! -f $(SLATEDB) ] || [ "$(MODULE_DIR)" -ef "$(TO)/lib/sc" ] || \
		ln -sfr "$(TO)/lib/sc/$(notdir $(SLATEDB))" "$(MODULE_DIR)/"
	ln -sf $(SHARED) "$(DESTDIR)$(LIBDIR)/$(SONAME)"
	ln -sf $(SONAME) "$(DESTDIR)$(LIBDIR)/libsc.so"
	@printf '%s\n' 'prefix=$(call pc_escape,$(PREFIX))' 'libdir=$(call pc_path,$(LIBDIR))' \
		'includedir=$(call pc_path,$(INCLUDEDIR))' '' 'Name: sc' \
		'Description: Durable logs and the Durable Streams engine' 'Version: $(VERSION)' \
		'Cflags: -I$${includedir}' 'Libs: -L$${libdir} -lsc' 'Libs.private: $(LIBSC_LIBS)' \
		>"$(DESTDIR)$(LIBDIR)/pkgconfig/sc.pc"
	@chmod 644 "$(DESTDIR)$(LIBDIR)/pkgconfig/sc.pc"

uninstall-lib:
	@rm -f $(foreach f,libsc.a libsc.so $(SONAME) $(SONAME).* pkgconfig/sc.pc,"$(DESTDIR)$(LIBDIR)"/$(f)) \
		$(foreach f,$(PUBLIC_HEADERS),"$(DESTDIR)$(INCLUDEDIR)/sc/$(f)")
	@rm -f "$(MODULE_DIR)"/libsc-bucket-*.so "$(MODULE_DIR)/$(notdir $(SLATEDB))"
	@rmdir "$(MODULE_DIR)" "$(DESTDIR)$(INCLUDEDIR)/sc" 2>/dev/null || true

.PHONY: installable install-lib uninstall-lib
