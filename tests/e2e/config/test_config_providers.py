"""Secrets that brokers and commands take from config providers, and JVM options in variables."""
from support import garam_tools, secure
from support.cluster import eventually
from tools.cluster.ports import HOST

PACKAGE = "org.apache.kafka.common.config.provider"
PROVIDERS = {"config.providers": "env,dir", "config.providers.env.class": f"{PACKAGE}.EnvVarConfigProvider",
             "config.providers.dir.class": f"{PACKAGE}.DirectoryConfigProvider"}


def properties(path, settings):
    path.write_text("".join(f"{key}={value}\n" for key, value in settings.items()), encoding="latin-1")
    return path


def run(security, command, file, *words, text=""):
    return garam_tools.call(command, f"{HOST}:{security.cluster[1].port}", "--command-config", file, *words, text=text)


def test_brokers_and_commands_resolve_references(make_cluster, tmp_path, monkeypatch):
    monkeypatch.setenv("ADMIN_PASSWORD", secure.password_of(secure.ADMIN))
    module = f'{secure.MODULES["PLAIN"]} required username="admin" password="${{env:ADMIN_PASSWORD}}"'
    security = secure.configure(make_cluster(1, PROVIDERS | {
        "listener.name.sasl_plaintext.plain.sasl.jaas.config": module + ' user_admin="${env:ADMIN_PASSWORD}";'}))
    security.cluster.start()
    assert not security.can_log_in(secure.ADMIN, "${env:ADMIN_PASSWORD}")

    file = properties(tmp_path / "client", security.java_settings(secure.ADMIN) | PROVIDERS | {
        "sasl.jaas.config": module + ";", "bootstrap.servers": f"{HOST}:{security.cluster[1].port}"})
    assert run(security, "kafka-topics", file, "--create", "--topic", "t").code == 0
    assert run(security, "kafka-console-producer", file, "--topic", "t", text="one\n").code == 0
    monkeypatch.setenv("RESET", "earliest")
    assert run(security, "kafka-console-consumer", file, "--topic", "t", "--max-messages", 1,
               "--command-property", "auto.offset.reset=${env:RESET}").out.endswith("one\n")
    assert "admin" in garam_tools.run_words("whoami", ["--command-config", str(file)]).out
    for owner in "config.provider.env", "config.providers.dir":
        mistyped = tmp_path / "mistyped"
        mistyped.write_text(f"{file.read_text()}{owner}.param.allowlist.pattern=OTHER\n")
        ended = run(security, "kafka-topics", mistyped, "--list")
        assert ended.code == 1 and "may be a mistyped allow list" in ended.out + ended.err
    monkeypatch.delenv("ADMIN_PASSWORD")
    ended = run(security, "kafka-topics", file, "--list")
    assert ended.code == 1 and "cannot resolve ${env:ADMIN_PASSWORD}" in ended.out + ended.err


def test_a_dynamic_value_declares_no_provider_and_shows_no_secret(make_cluster, tmp_path, monkeypatch):
    monkeypatch.setenv("WORD", "hunter2")
    security = secure.configure(make_cluster(1, PROVIDERS), "SASL_SSL")
    security.cluster.start()
    admin = security.properties_file(secure.ADMIN)
    for settings, code in ((PROVIDERS, 1), ({"log.retention.ms": "${env:WORD}"}, 1),
                           ({"listener.name.sasl_ssl.ssl.keystore.location": "${env:WORD}"}, 0)):
        ended = run(security, "kafka-configs", admin, "--broker", 1, "--alter",
                    "--add-config-file", properties(tmp_path / "added", settings))
        assert ended.code == code and "hunter2" not in ended.out + ended.err
    eventually(lambda: "keeps its previous certificates" in security.cluster[1].log_text())
    shown = run(security, "kafka-configs", admin, "--broker", 1, "--describe", "--all").out
    assert "${env:WORD}" in shown and "hunter2" not in shown + security.cluster[1].log_text()


def test_a_dynamic_store_is_read_only_from_allowed_paths(make_cluster, tmp_path):
    security = secure.configure(make_cluster(1, PROVIDERS), "SASL_SSL")
    broker, allowed = security.cluster[1], security.authority.directory
    broker.settings["config.providers.dir.param.allowed.paths"] = allowed
    security.cluster.start()
    (tmp_path / "other").write_text(security.authority.certificate.read_text())
    for place, line in ((f"{tmp_path}:other", "no such file in allowed.paths"),
                        (f"{allowed}:{security.authority.certificate.name}", "has reloaded its certificates")):
        assert "has reloaded its certificates" not in broker.log_text()
        assert run(security, "kafka-configs", security.properties_file(secure.ADMIN), "--broker", 1, "--alter",
                   "--add-config", f"listener.name.sasl_ssl.ssl.truststore.certificates=${{dir:{place}}}").code == 0
        eventually(lambda line=line: line in broker.log_text())


def test_jvm_options_apply_or_are_reported_at_any_log_level(make_cluster, tmp_path, monkeypatch):
    security = secure.configure(make_cluster(1, {
        "garam.log.level": "error", "sasl.enabled.mechanisms": "PLAIN,GSSAPI"}), "SASL_SSL")
    jaas = tmp_path / "jaas"
    jaas.write_text(f'KafkaClient {{ {security.java_settings(secure.ADMIN)["sasl.jaas.config"]} }};')
    monkeypatch.setenv("KAFKA_HEAP_OPTS", f"-Djavax.net.ssl.trustStore={security.authority.certificate}")
    monkeypatch.setenv("JAVA_TOOL_OPTIONS", f"-Djava.security.auth.login.config='{jaas}' -javaagent:exporter.jar "
                                            "-Dcom.sun.net.ssl.checkRevocation=true")
    security.cluster.start()
    for subject in "revocation", "javaagent", "GSSAPI":
        assert subject in security.cluster[1].log_text()
    file = properties(tmp_path / "client", {"security.protocol": "SASL_SSL", "sasl.mechanism": "PLAIN", "note": "für"})
    ended = run(security, "kafka-topics", file, "--list")
    assert ended.code == 0 and "checkRevocation in JAVA_TOOL_OPTIONS is not enforced" in ended.err
