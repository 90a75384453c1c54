#!/usr/bin/env python3
"""The checks' own tests: a small bad tree makes each of them fail, a good one passes."""
import json
import pathlib
import subprocess
import tempfile
import unittest
import unittest.mock

import check_functions
import check_headers
import check_layering
import check_pages
import check_test_imports
import lint
import lint_cache
import select_tests


class Tree(unittest.TestCase):
    def setUp(self):
        holder = tempfile.TemporaryDirectory()
        self.addCleanup(holder.cleanup)
        self.root = pathlib.Path(holder.name)

    def write(self, path, text):
        file = self.root / path
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)


class Stages(Tree):
    def report(self, stages, code=1):
        """The last 30 lines of a suite's output."""
        script = f'say() {{ :; }}; COMMAND_LINE=again; source "$0"; {stages}; finish_stages'
        ended = subprocess.run(["bash", "-euo", "pipefail", "-c", script, select_tests.ROOT / "tools/checks/stages.sh"],
                               cwd=self.root, stdout=subprocess.PIPE, text=True, timeout=60, check=False)
        self.assertEqual(code, ended.returncode)
        return ended.stdout.splitlines()[-30:]

    def test_repeats_the_end_of_each_failure_before_the_totals(self):
        lines = self.report('fail() { seq 99; printf "$1" >&2; false; echo unreached; };'
                            "in_background stage a fail first; in_background fail second; stage b fail third;"
                            "await_background; stage c seq 99")
        self.assertLessEqual({"last lines of a:", "  first", "  second", "last lines of b:", "  third"}, set(lines))
        self.assertEqual("1 passed, 3 failed, 0 skipped", lines[-1])

    def test_does_not_wait_for_a_process_that_outlives_its_stage(self):
        lines = self.report("mkfifo gate; leave() { cat gate & echo left; }; stage a leave; echo >gate", code=0)
        self.assertEqual(["left"], [line for line in lines if "left" in line])


class Layering(Tree):
    def complaints(self, path, text):
        self.write(path, text)
        return check_layering.check_tree(self.root)

    def test_passes_an_allowed_include(self):
        self.assertEqual([], self.complaints("storage/log/log.h", '#include "common/ids.h"\n'))

    def test_refuses_an_include_outside_the_table(self):
        errors = self.complaints("raft/core.cc", '\n#include "storage/log/log.h"\n')
        self.assertEqual(["raft/core.cc:2: raft may not include storage/log/log.h"], errors)

    def test_reads_angle_brackets_too(self):
        self.assertEqual(1, len(self.complaints("raft/core.cc", "#include <storage/log/log.h>\n")))

    def test_refuses_a_folder_that_is_not_in_the_table(self):
        self.assertEqual(1, len(self.complaints("misc/a.cc", "int a;\n")))

    def test_a_subdirectory_has_the_rules_of_its_module(self):
        self.assertEqual([], self.complaints("raft/extra/a.cc", '#include "raft/core.h"\n'))
        self.assertEqual(1, len(self.complaints("raft/extra/b.cc", '#include "storage/log/log.h"\n')))

    def test_a_row_can_allow_one_directory_of_a_module(self):
        self.assertEqual([], self.complaints("cli/kafka/a.cc", '#include "storage/format/frame.h"\n'))
        self.assertEqual(1, len(self.complaints("cli/kafka/b.cc", '#include "storage/log/log.h"\n')))

    def test_refuses_a_cycle_between_the_directories_of_a_module(self):
        self.assertEqual([], self.complaints("raft/a/a.cc", '#include "raft/b/b.h"\n'))
        self.assertEqual([], self.complaints("raft/b/b.h", '#include "raft/c/c.h"\n'))
        errors = self.complaints("raft/c/c.cc", '#include "raft/a/a.h"\n')
        self.assertEqual(3, len(errors))
        self.assertIn("raft/c/c.cc:1: raft/c includes raft/a, which depends on raft/c", errors)

    def test_refuses_a_cycle_in_the_table_and_an_outdated_drawing(self):
        self.write(check_layering.ARCHITECTURE, "".join(check_layering.drawings()))
        self.assertEqual([], check_layering.check_table(self.root))
        with unittest.mock.patch.dict(check_layering.LAYERS, {"raft": "broker/replica"}):
            self.assertIn("has a cycle", check_layering.check_table(self.root)[0])
        with unittest.mock.patch.dict(check_layering.LAYERS, {"raft": "storage"}):
            self.assertIn("a drawing differs", check_layering.check_table(self.root)[0])

    def test_refuses_a_quoted_include_of_no_folder(self):
        self.assertEqual(1, len(self.complaints("raft/core.cc", '#include "core.h"\n')))

    def test_refuses_an_include_with_a_dot_or_an_empty_component(self):
        for name in ('"raft/../storage/log/log.h"', '"../storage/log/log.h"', '"./storage/log/log.h"',
                     "<common/../storage/log/log.h>", '"storage//compaction/key_map.h"'):
            self.assertEqual([f"storage/a.cc:1: {name[1:-1]} must be named by its path from the root"],
                             self.complaints("storage/a.cc", f"#include {name}\n"))

    def test_refuses_an_include_relative_to_the_source(self):
        self.write("storage/compaction/key_map.h", "")
        self.assertEqual(["storage/a.cc:1: compaction/key_map.h must be named by its path from the root"],
                         self.complaints("storage/a.cc", '#include "compaction/key_map.h"\n'))

    def test_refuses_a_file_outside_the_table_but_not_a_library(self):
        self.write("tests/sim/simulation.h", "")
        for name in ('"tests/sim/simulation.h"', "<tests/sim/simulation.h>"):
            self.assertEqual(1, len(self.complaints("raft/core.cc", f"#include {name}\n")), name)
        self.assertEqual([], self.complaints("raft/core.cc", '#include <vector>\n#include "absl/status/status.h"\n'))

    def test_keeps_grpc_in_control(self):
        self.assertEqual([], self.complaints("broker/peers/grpc/a.cc", "#include <grpcpp/grpcpp.h>\n"))
        self.assertEqual(1, len(self.complaints("broker/a.cc", "#include <grpcpp/grpcpp.h>\n")))
        text = '#include "proto/control.grpc.pb.h"\n'
        self.assertEqual(2, len(self.complaints("coordinator/metadata/b.cc", text)))

    def test_keeps_rocksdb_in_one_file_of_storage(self):
        self.assertEqual([], self.complaints("storage/kv/a.cc", "#include <rocksdb/db.h>\n"))
        self.assertEqual(2, len(self.complaints("storage/kv/b.cc", "#include <rocksdb/db.h>\n")))

    def test_keeps_asio_at_the_doors(self):
        self.assertEqual([], self.complaints("broker/gateway/a.cc", "#include <boost/asio.hpp>\n"))
        self.assertEqual(1, len(self.complaints("broker/a.cc", "#include <boost/asio/ip/tcp.hpp>\n")))

    def test_keeps_prometheus_in_the_metrics_files_and_http(self):
        self.assertEqual([], self.complaints("common/metrics/metrics.cc", "#include <prometheus/gauge.h>\n"))
        self.assertEqual(1, len(self.complaints("raft/core.cc", "#include <prometheus/gauge.h>\n")))

    def test_refuses_a_forbidden_header_also_in_tests(self):
        self.write("raft/core.cc", "#include <fmt/format.h>\n#include <fmt/chrono.h>\n")
        errors = self.complaints("tests/unit/a.cc", "#include <fmt/chrono.h>\n")
        self.assertEqual([f"{where}: fmt/chrono.h may not be included: Clang rejects Debian 13's fmt/chrono.h"
                          for where in ("raft/core.cc:2", "tests/unit/a.cc:1")], sorted(errors))

    def test_leaves_tests_and_build_output_free(self):
        self.write("build/x/a.cc", '#include "nowhere.h"\n')
        text = '#include "nowhere.h"\n#include <rocksdb/db.h>\n'
        self.assertEqual([], self.complaints("tests/unit/a.cc", text))


class Pages(Tree):
    DOCS = "docs"
    PAGE = f"{DOCS}/disks.md"

    def setUp(self):
        super().setUp()
        self.write(self.PAGE, "# Disks\n\n## Full disks, `kv/`\n\n```sh\n# A comment\n```\n")
        self.write(check_pages.INDEX, "[Disks](disks.md)\n")

    def complaints(self, path, text):
        self.write(path, text)
        return check_pages.check_tree(self.root)

    def test_finds_pages_headings_and_folders(self):
        self.assertEqual([], self.complaints("a.h", f"// See {self.PAGE}#full-disks-kv and {self.PAGE}.\n"))
        text = "[a](disks.md#disks) [b](#groups) [c](https://kafka.apache.org/x.md) [d](../docs/)\n# Groups\n"
        self.assertEqual([], self.complaints(check_pages.INDEX, text))

    def test_refuses_a_cite_of_no_page_or_heading(self):
        missing = self.PAGE.replace("disks", "groups")
        self.assertEqual([f"a.h:2: there is no {missing}"], self.complaints("a.h", f"\n// ({missing})\n"))
        for name in ("#empty-disks", "#a-comment"):
            self.assertEqual([f"a.h:1: there is no {self.PAGE}{name}"],
                             self.complaints("a.h", f"// {self.PAGE}{name}.\n"))

    def test_refuses_a_source_path_in_a_page_that_does_not_exist(self):
        self.write("raft/core.h", "")
        self.assertEqual([], self.complaints("README.md", "`raft/`, `raft/core.h`, `raft/*.h`, `raft/<name>.h`, `a/b`\n"))
        self.assertEqual(["README.md:1: there is no raft/log.h"], self.complaints("README.md", "`raft/log.h`\n"))

    def test_refuses_a_link_to_no_page_or_heading(self):
        self.assertEqual(3, len(self.complaints(check_pages.INDEX, "[a](b.md)\n[b](disks.md#b) [c](#c)\n")))

    def test_refuses_a_page_that_the_index_omits(self):
        page = f"{self.DOCS}/design/raft.md"
        omitted = [f"{page}: {check_pages.INDEX} does not list this page"]
        self.assertEqual(omitted, self.complaints(page, "# Raft\n"))
        self.assertEqual(omitted, self.complaints(check_pages.INDEX, "[Disks](disks.md) [Design](design/)\n"))
        self.assertEqual([], self.complaints(check_pages.INDEX, "[Disks](disks.md) [Raft](design/raft.md#raft)\n"))

    def test_refuses_an_unusual_term_in_prose_only(self):
        text = "```sh\nls folder\n```\nCall `Answer()` for the dashboard package.\nThe Folder has it.\n"
        self.assertEqual(['a.md:5: instead of "Folder", write directory'], self.complaints("a.md", text))


class ImportsOfTests(Tree):
    def complaints(self, text):
        self.write("tests/e2e/groups/test_a.py", text)
        return check_test_imports.check_tree(self.root)

    def test_passes_support_code_and_libraries(self):
        self.assertEqual([], self.complaints("import pytest\nimport testcontainers\nfrom support.kcat import run\n"))

    def test_refuses_every_form_of_importing_a_test_module(self):
        for text in ("import test_b as b", "from test_b import c", "from groups import test_b", "from . import test_b",
                     "from groups.test_b import c", "from conftest import c", "def f():\n    import b_test"):
            self.assertEqual(1, len(self.complaints(text)), text)


class Functions(unittest.TestCase):
    LONG = "  f();\n" * 69  # With its two braces 71 lines.

    def count(self, text):
        return len(check_functions.check_text("a.cc", text))

    def test_passes_seventy_lines_and_refuses_seventy_one(self):
        self.assertEqual(0, self.count("void F() {\n" + "  f();\n" * 68 + "}\n"))
        self.assertEqual(1, self.count("void F() {\n" + self.LONG + "}\n"))

    def test_finds_a_method_in_a_class_in_a_namespace(self):
        text = "namespace a {\nclass B : public C {\n void F() const {\n" + self.LONG + " }\n};\n}\n"
        self.assertEqual(1, self.count(text))

    def test_a_long_class_is_no_long_function(self):
        self.assertEqual(0, self.count("class A {\n" + "  void F() { g(); }\n" * 90 + "};\n"))

    def test_sees_the_body_behind_an_initialiser_list(self):
        text = "A::A(int b) : b_{b}, c_(1), d_{} {\n" + self.LONG + "}\n"
        self.assertEqual(1, self.count(text))

    def test_sees_operators_and_defaults(self):
        self.assertEqual(1, self.count("bool A::operator==(A b) const {\n" + self.LONG + "}\n"))
        self.assertEqual(1, self.count("void F(int a = 1) {\n" + self.LONG + "}\n"))

    def test_counts_a_lambda_with_the_function_around_it(self):
        text = "void F() {\n g([] {\n" + "  f();\n" * 67 + " });\n}\n"
        self.assertEqual(1, self.count(text))

    def test_is_not_misled_by_comments_strings_and_directives(self):
        text = 'void F() {\n  // }\n  s = "}";\n  c = \'}\';\n#define X }\n' + self.LONG + "}\n"
        self.assertEqual(1, self.count(text))

    def test_a_long_table_of_values_is_no_function(self):
        self.assertEqual(0, self.count("const int kA[] = {\n" + "  f(1),\n" * 90 + "};\n"))

    def test_excepts_a_table_of_codes(self):
        text = "// A table of codes.\nint F(int a) {\n" + self.LONG + "}\n"
        self.assertEqual(0, self.count(text))


class Headers(Tree):
    source = "common/a.cc"
    flags = ""

    def complaints(self, **headers):
        source = self.root / self.source
        entries = [{
            "directory": str(self.root / "build"),
            "file": str(source),
            "command": f"clang++-22 -std=c++23 -I{self.root} {self.flags} -o a.o -c {source}",
        }]
        self.write("build/compile_commands.json", json.dumps(entries))
        for name, text in headers.items():
            self.write(f"common/{name}.h", text)
        return check_headers.check_tree(self.root / "build", self.root)[1]

    def test_passes_a_header_that_stands_alone_and_does_not_compile_it_again(self):
        self.assertEqual([], self.complaints(a="#pragma once\n#include <string>\n"))
        stamp = self.root / "build/header_checks/common__a.h.ok"
        before = stamp.stat().st_mtime_ns
        self.assertEqual([], self.complaints())
        self.assertEqual(before, stamp.stat().st_mtime_ns)

    def test_refuses_a_header_that_leans_on_another(self):
        self.assertEqual(1, len(self.complaints(a="#pragma once\nstd::string F();\n")))

    def test_refuses_a_header_that_needs_what_its_includer_includes(self):
        self.assertEqual(1, len(self.complaints(
            a='#pragma once\n#include "common/b.h"\n#include "common/c.h"\n',
            b="#pragma once\nstruct B {};\n", c="#pragma once\nB F();\n")))

    def test_refuses_a_header_without_a_guard(self):
        self.assertEqual(1, len(self.complaints(a="struct A {};\n")))

    def test_leaves_the_precompiled_header_out(self):
        self.write("build/precompiled.hxx", "#include <string>\n")
        for option in ("-include", "-Xclang -include -Xclang"):
            self.flags = f"{option} {self.root}/build/precompiled.hxx"
            self.assertEqual([], self.complaints(a="#pragma once\nint F();\n"))
            self.assertEqual(1, len(self.complaints(a="#pragma once\nstd::string F();\n")))

    def test_checks_only_the_named_headers(self):
        self.complaints(a="#pragma once\n", b="#pragma once\nB F();\n")
        for name, failures in (("common/a.h", 0), ("common/b.h", 1)):
            self.assertEqual(failures, len(check_headers.check_tree(self.root / "build", self.root, [name])[1]))

    def test_takes_the_flags_of_sources_that_are_compiled_together(self):
        self.source = "build/common/a.unity.cc"
        self.write(self.source, '#include "common/a.cc"\n')
        self.flags = "-DNAME=int"
        self.assertEqual([], self.complaints(a="#pragma once\nNAME F();\n"))

    def test_a_directory_has_the_flags_of_the_unit_that_includes_its_sources(self):
        units = {"broker/peers/auth": ("broker/peers/auth/a.cc", "-DASIO"),
                 "broker/peers/control": ("broker/peers/grpc/a.cc", "-DGRPC -DLONGER"),
                 "tests/sim/mutated": ("broker/peers/auth/a.cc", "-DMUTATIONS -DLONGER")}
        build, entries = self.root / "build", []
        for unit, (source, flags) in units.items():
            file = f"{unit}.unity.cc"
            self.write(f"build/{file}", f'#include "{source}"\n')
            entries.append({"directory": str(build), "file": file, "command": f"c++ {flags} -c {file}"})
        self.write("build/compile_commands.json", json.dumps(entries))
        self.assertEqual({"broker/peers/auth": ["c++", "-DASIO"], "broker/peers/grpc": ["c++", "-DGRPC", "-DLONGER"]},
                         check_headers.flags_by_folder(build, self.root))

    def test_looks_again_when_an_included_header_changed(self):
        self.assertEqual([], self.complaints(
            a='#pragma once\n#include "common/b.h"\nB F();\n', b="#pragma once\nstruct B {};\n"))
        self.write("common/b.h", "#pragma once\nstruct C {};\n")
        self.assertEqual(1, len(self.complaints()))


class UnbuiltSources(Tree):
    def configure(self, *files):
        """Configures a project that builds two sources and exempts a third. `files` are added to it."""
        self.write("CMakeLists.txt", f"""
            cmake_minimum_required(VERSION 3.25)
            project(example NONE)
            include("{select_tests.ROOT}/cmake/GaramUnbuiltSources.cmake")
            add_subdirectory(raft)
            garam_reject_unbuilt_sources()""")
        self.write("raft/CMakeLists.txt", """
            add_custom_target(raft SOURCES relative.cc ${CMAKE_CURRENT_SOURCE_DIR}/absolute.cc)
            garam_allow_unbuilt(fuzzer.cc)""")
        for name in ("raft/relative.cc", "raft/absolute.cc", "raft/fuzzer.cc", *files):
            self.write(name, "")
        return subprocess.run(["cmake", "-G", "Ninja", "-S", self.root, "-B", self.root / "out/release"],
                              capture_output=True, text=True, check=False)

    def test_passes_built_exempt_hidden_and_generated_sources(self):
        run = self.configure("build/a.cc", "out/debug/a.cc", ".cache/a.cc", "raft/.venv/a.cc")
        self.assertEqual(0, run.returncode, run.stderr)

    def test_refuses_each_source_that_no_target_has(self):
        names = ["a.cc", "raft/a.cc", "raft/new/main.cc", "new/a.cc"]
        run = self.configure(*names)
        self.assertNotEqual(0, run.returncode)
        self.assertCountEqual([str(self.root / name) for name in names],
                              [word for word in run.stderr.split() if word.endswith(".cc")])


class NewFiles(Tree):
    RELEASED = {"raft/core.cc", "tests/run.py"}

    def test_are_those_that_the_release_lacks(self):
        names = ["raft/core.cc", "raft/vote.cc", "tests/run.py"]
        self.assertEqual(["raft/vote.cc"], lint.new_files(names, self.RELEASED))

    def test_may_have_the_name_of_an_old_one_that_is_gone(self):
        self.assertEqual(["cli/core.cc"], lint.new_files(["cli/core.cc"], self.RELEASED))

    def test_an_old_one_that_moved_needs_its_new_path_in_the_list(self):
        self.write("tests/run.py", "")
        (complaint,) = lint.stale_entries(self.root, self.RELEASED)
        self.assertIn("raft/core.cc does not exist", complaint)


class LintResults(Tree):
    FILES = {"a.cc": '#include "b.h"\n', "b.h": "#include <c.h>\n#include <string>\n", "c.h": "", "other.h": ""}

    def cache(self, clone, changed=None, settings=""):
        for name, text in self.FILES.items():
            self.write(f"{clone}/{name}", text + "int x;" * (name == changed))
        return lint_cache.LintCache(self.root / "cache", [self.root / clone], settings)

    def test_another_clone_reuses_a_pass(self):
        self.assertFalse(self.cache("first").has_passed("a.cc"))
        self.cache("first").record_pass("a.cc")
        self.assertTrue(self.cache("second", changed="other.h").has_passed("a.cc"))

    def test_a_change_to_any_input_discards_a_pass(self):
        self.cache("first").record_pass("a.cc")
        for name in ("a.cc", "b.h", "c.h"):
            self.assertFalse(self.cache("first", changed=name).has_passed("a.cc"), name)
        self.assertFalse(self.cache("first", settings="other").has_passed("a.cc"))


class Commands(Tree):
    def test_are_linted_as_their_first_line_says(self):
        for line, suffix in (("#!/usr/bin/env python3", ".py"), ("#!/bin/bash", ".sh"), ("FROM python", "")):
            self.write("command", f"{line}\npython\n")
            self.assertEqual(suffix, lint.suffix_of(self.root / "command"))


class Selection(Tree):
    def selected(self, *changed):
        """The names of the selected files, except those that always run."""
        files = set(select_tests.end_to_end_files(changed)) - set(select_tests.end_to_end_files([]))
        return sorted(pathlib.Path(file).stem.removeprefix("test_") for file in files)

    def test_a_change_selects_the_files_of_its_innermost_directory(self):
        self.assertEqual(["compaction"], self.selected("storage/compaction/key_map.cc", "LICENSE"))
        self.assertIn("journal", self.selected("storage/log/log.cc"))

    def test_a_change_to_the_tests_selects_the_files_that_use_it(self):
        self.assertEqual(["stop"], self.selected("tests/e2e/startup/test_stop.py", "tests/e2e/startup/test_gone.py"))
        self.assertIn("monitoring", self.selected("tests/e2e/monitoring/alerts_test.yml"))
        self.assertIn("layouts", self.selected("tests/e2e/support/zookeeper.py"))
        self.assertNotIn("stop", self.selected("tests/e2e/support/zookeeper.py"))

    def test_a_support_module_selects_the_files_that_use_it_indirectly(self):
        files = {"support/inner.py": "import support.outer", "support/outer.py": "from support.inner import f",
                 "support/web/__init__.py": "", "conftest.py": "from support import cluster",
                 "a/test_outer.py": "from support import outer", "a/test_plain.py": "",
                 "b/conftest.py": "from support.web import browser", "b/test_page.py": "",
                 "support/web/browser.py": "from support import tab"}
        for name, text in files.items():
            self.write(f"tests/e2e/{name}", text)
        with unittest.mock.patch.multiple(select_tests, ROOT=self.root, E2E=self.root / "tests/e2e"):
            self.assertEqual(["outer"], self.selected("tests/e2e/support/inner.py"))
            for name in ("support/tab.py", "support/web/__init__.py", "b/conftest.py"):
                self.assertEqual(["page"], self.selected(f"tests/e2e/{name}"), name)
            for name in ("support/cluster.py", "conftest.py"):
                self.assertEqual(["outer", "page", "plain"], self.selected(f"tests/e2e/{name}"), name)

    def test_the_event_loops_select_every_file_with_a_case_for_two_shards(self):
        for path in ("broker/app/broker_process.cc", "broker/asio/shard_loop.cc"):
            self.assertLessEqual(set(self.selected("tests/e2e/support/shards.py")), set(self.selected(path)), path)

    def test_commands_and_handlers_select_their_tests_in_other_subjects(self):
        for path, names in (("cli/garam/cluster/topic.cc", "beginners_errors garam_group security_commands"),
                            ("cli/garam/records/dlq.cc", "console_dead_letters console_dead_letters_once"),
                            ("broker/gateway/handlers/share/share_fetch.cc", "admin clients commands"),
                            ("broker/gateway/handlers/transactions/end_txn.cc", "admin clients commands")):
            self.assertLessEqual(set(names.split()), set(self.selected(path)), path)

    def test_every_key_of_the_table_matches_a_file(self):
        self.assertEqual([], [key for key in select_tests.END_TO_END if not any(select_tests.ROOT.glob(f"{key}*"))])

    def test_every_name_of_the_table_matches_a_file(self):
        names = " ".join([select_tests.ALWAYS, *select_tests.END_TO_END.values()]).split()
        self.assertEqual([], [name for name in names if not select_tests.files_named(name)])

    def test_the_table_selects_every_file(self):
        present = {file.relative_to(select_tests.ROOT).as_posix() for file in select_tests.E2E.rglob("test_*.py")}
        self.assertEqual(present, set(select_tests.end_to_end_files(list(select_tests.END_TO_END))))

    def test_a_name_selects_unit_tests_by_program_file_or_test(self):
        self.write("vote_test.cc", "TEST_F(CoreTest, TheWitnessVotes) {}\nTEST(CoreTest,\n     Other) {}\n")

        def selected(word):
            patterns = select_tests.unit_filter([word], "raft_test", [self.root / "vote_test.cc"]).split(":")
            return [pattern for pattern in patterns if "/" not in pattern]

        self.assertEqual(["*"], selected("raft"))
        self.assertEqual(["CoreTest.TheWitnessVotes", "CoreTest.Other"], selected("vote_test"))
        self.assertEqual(["CoreTest.TheWitnessVotes"], selected("witness_votes"))
        self.assertEqual([""], selected("storage"))

    def test_a_name_selects_end_to_end_tests_by_file_or_function(self):
        self.write("test_witness.py", "def test_one():\n")
        self.write("test_pairs.py", "def test_two():\n    pass\ndef test_a_witness_votes():\n")
        self.assertEqual([f"{self.root}/test_pairs.py::test_a_witness_votes", f"{self.root}/test_witness.py"],
                         select_tests.end_to_end_selections(["witness"], self.root))


if __name__ == "__main__":
    unittest.main()
