# What is installed, built below OUT/install: libsc, and the programs without their test hooks.
LIBDIR ?= $(PREFIX)/lib
INCLUDEDIR ?= $(PREFIX)/include
# A cross compiler knows the one for its target.
OBJCOPY ?= $(shell $(CC) -print-prog-name=objcopy)

SONAME := libsc.so.0
# Named after the release, so that installing a later commit replaces the file.
SHARED := libsc.so.$(basename $(VERSION)).0
PUBLIC_HEADERS := error.h log.h streams.h
LIBSC_LIBS := -llmdb -lzstd -lxxhash -lcrypto -lpthread
EXPORTS = $(shell grep -o 'sc_[a-z0-9_]*' lib/sc/libsc.map)
INSTALL_PROGRAMS := $(PROGRAMS:%=$(OUT)/install/bin/%)
INSTALL_LIBRARIES := $(OUT)/install/lib/libsc.a $(OUT)/install/lib/$(SHARED)

# The programs and libsc share these objects. objcopy cannot hide the symbols of an LTO object.
PIC_MODULES := base json kv crypto log/format log durable/wire durable durable/subs sc
PIC_OBJECTS := $(call objects_of,$(wildcard $(PIC_MODULES:%=lib/%/*.c)) lib/net/http/sse.c lib/store/place.c)
PIC := -fPIC -fno-semantic-interposition -ffunction-sections -fdata-sections -fno-lto
$(PIC_OBJECTS): ALL_CFLAGS += $(PIC)
$(PIC_OBJECTS): lib/sc/libsc.mk

# Only these are compiled twice. The copies without hooks precede the archive, so the linker ignores its own.
HOOK_SOURCES := lib/archive/format/pages_size.c lib/base/clock.c lib/base/sys.c lib/store/decay.c
HOOKLESS := $(HOOK_SOURCES:%.c=$(OUT)/obj/install/%.o)
$(call objects_of,$(HOOK_SOURCES)): ALL_CFLAGS += -DSC_TEST_HOOKS

$(HOOKLESS): $(OUT)/obj/install/%.o: %.c lib/sc/libsc.mk | $(SYSTEM_CHECKED)
	@mkdir -p $(@D)
	$(call say,CC,$< (no test hooks))
	$(Q)$(CC) $(ALL_CFLAGS) $(PIC) $(DEPFLAGS) -c -o $@ $<

$(foreach p,$(PROGRAMS),$(eval $(call program_rule,$(OUT)/install/bin/$(p),bin/$(p))))
$(INSTALL_PROGRAMS): $(HOOKLESS)

# One object with only the code that the exports reach. All its other symbols are local.
# The hookless objects of other modules would bring in code that is not position-independent.
LIBSC_HOOKLESS := $(filter $(PIC_MODULES:%=$(OUT)/obj/install/lib/%/%),$(HOOKLESS))
$(OUT)/obj/install/libsc.o: $(LIBSC_HOOKLESS) $(LIBRARY) lib/sc/libsc.map
	$(call say,LD,$@)
	$(Q)$(CC) -r -nostdlib -Wl,--gc-sections,--force-group-allocation $(EXPORTS:%=-u %) -o $@ $(LIBSC_HOOKLESS) $(LIBRARY)
	$(Q)$(OBJCOPY) $(EXPORTS:%=-G %) $@

$(OUT)/install/lib/libsc.a: $(OUT)/obj/install/libsc.o
	@mkdir -p $(@D)
	$(call say,AR,$@)
	$(Q)$(AR) rcs $@ $<

$(OUT)/install/lib/$(SHARED): $(OUT)/obj/install/libsc.o
	@mkdir -p $(@D)
	@rm -f $(@D)/$(SONAME).*
	$(call say,LD,$@)
	$(Q)$(CC) $(ALL_LDFLAGS) -shared -Wl,-soname,$(SONAME),--version-script,lib/sc/libsc.map,--gc-sections \
		-o $@ $< $(LIBSC_LIBS)

installable: $(INSTALL_PROGRAMS) $(INSTALL_LIBRARIES)
tests: installable

# A directory as sc.pc needs it: relative to the prefix, with its spaces escaped.
pc_escape = $(subst $() ,\ ,$(1))
pc_path = $(call pc_escape,$(subst ^,,$(subst ^$(PREFIX)/,$${prefix}/,^$(1))))

install-lib: $(INSTALL_LIBRARIES)
	install -d "$(DESTDIR)$(LIBDIR)/pkgconfig" "$(DESTDIR)$(INCLUDEDIR)/sc"
	install -m 644 $(PUBLIC_HEADERS:%=lib/sc/%) "$(DESTDIR)$(INCLUDEDIR)/sc/"
	install -m 644 $(INSTALL_LIBRARIES) "$(DESTDIR)$(LIBDIR)/"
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
	@rmdir "$(DESTDIR)$(INCLUDEDIR)/sc" 2>/dev/null || true

.PHONY: installable install-lib uninstall-lib
