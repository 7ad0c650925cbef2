# tests/fault/fault.mk: the fault tests that are made of more than one file; the Makefile builds the others.
FAULT_PARTS := cut disk proof proof_sealed run

$(filter $(OUT)/fault/powercut_%,$(FAULTS)): $(FAULT_PARTS:%=$(OUT)/obj/tests/fault/%.o)
$(OUT)/fault/powercut_capture_test: $(OUT)/obj/tests/fault/feed.o

$(OUT)/fault/record.so: tests/fault/trace.h
$(OUT)/fault/failmalloc.so: tests/fault/fail_preload.c
