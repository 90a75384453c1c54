// The table of the keys for TLS, SASL and authorization (docs/security.md).
#include <algorithm>
#include <array>

#include "broker/config/config_registry.h"

namespace garam {
namespace {

using enum ConfigType;

constexpr std::array kSecurityOptions = {
    // Authorization.
    ConfigOption{"authorizer.class.name", kString, "",
                 "With org.apache.kafka.metadata.authorizer.StandardAuthorizer or one of its older "
                 "names, the broker enforces ACLs; default: every operation is allowed"},
    ConfigOption{"super.users", kString, nullptr,
                 "The users whom ACLs do not restrict, as User:alice;User:bob"},
    ConfigOption{"allow.everyone.if.no.acl.found", kBoolean, "false",
                 "Whether a resource that no ACL covers is open to all users"},
    ConfigOption{"principal.builder.class", kClass, nullptr,
                 "Only Kafka's DefaultKafkaPrincipalBuilder is supported"},
    // Logins.
    ConfigOption{"connection.failed.authentication.delay.ms", kInt, "100",
                 "How long the response to a failed login is delayed", 0},
    ConfigOption{"connections.max.reauth.ms", kLong, "0",
                 "The time after which a SASL client must log in again; 0: only when its token "
                 "expires"},
    ConfigOption{"sasl.server.max.receive.size", kInt, "524288",
                 "The maximum size of a request before the client has logged in", 1},
    ConfigOption{"garam.login.timeout.ms", kInt, "10000",
                 "How long a new connection may take for its TLS handshake and its login", 1},
    ConfigOption{"garam.login.max.connections", kInt, "1024",
                 "The maximum number of connections that have not logged in yet", 1},
    // TLS.
    ConfigOption{"ssl.keystore.location", kString, nullptr,
                 "The JKS, PKCS12 or PEM file with the broker's key and certificate chain"},
    ConfigOption{"ssl.keystore.password", kPassword, nullptr, "The password of the key store"},
    ConfigOption{"ssl.key.password", kPassword, nullptr,
                 "The password of the key; default: the password of the key store"},
    ConfigOption{"ssl.key.location", kString, nullptr,
                 "The PEM file with the broker's key, if ssl.keystore.location has only the "
                 "certificate chain. It needs ssl.keystore.type=PEM, and does not apply to a "
                 "listener with its own key store."},
    ConfigOption{"ssl.keystore.type", kString, "JKS",
                 "The format of the key store; Garam recognizes it by the file's content"},
    ConfigOption{"ssl.keystore.key", kPassword, nullptr,
                 "The broker's key as PEM text, instead of ssl.keystore.location"},
    ConfigOption{"ssl.keystore.certificate.chain", kPassword, nullptr,
                 "The certificates of ssl.keystore.key as PEM text"},
    ConfigOption{"ssl.truststore.location", kString, nullptr,
                 "The JKS, PKCS12 or PEM file with the trusted certificates; default: the system's "
                 "certificate authorities"},
    ConfigOption{"ssl.truststore.password", kPassword, nullptr, "The password of the trust store"},
    ConfigOption{"ssl.truststore.type", kString, "JKS",
                 "The format of the trust store; Garam recognizes it by the file's content"},
    ConfigOption{"ssl.truststore.certificates", kPassword, nullptr,
                 "The trusted certificates as PEM text, instead of ssl.truststore.location"},
    ConfigOption{"garam.ssl.crl.location", kString, nullptr,
                 "The PEM or DER file with a certificate revocation list of each authority; "
                 "default: revocation is not checked"},
    ConfigOption{"ssl.client.auth", kString, "none",
                 "Whether clients send a certificate: required, requested or none. A SASL_SSL "
                 "listener reads this key only with its prefix listener.name.NAME.",
                 0, kUnlimited, "required, requested, none"},
    ConfigOption{"ssl.principal.mapping.rules", kString, "DEFAULT",
                 "The rules that turn the subject of a client's certificate into a user name"},
    ConfigOption{"ssl.enabled.protocols", kList, "TLSv1.2,TLSv1.3", "The accepted TLS versions"},
    ConfigOption{"ssl.cipher.suites", kList, "",
                 "The accepted cipher suites, by their IANA names; default: those of OpenSSL"},
    ConfigOption{kHostNameCheckKey, kString, "https",
                 "It has no effect between nodes, which never check each other's host names"},
    ConfigOption{"ssl.allow.dn.changes", kBoolean, "false",
                 "Whether a key store that is replaced at run time may have another subject"},
    ConfigOption{"ssl.allow.san.changes", kBoolean, "false",
                 "Whether a key store that is replaced at run time may lack an earlier host name"},
    // TLS for ZooKeeper.
    ConfigOption{"zookeeper.ssl.client.enable", kBoolean, "false",
                 "Whether the broker connects to ZooKeeper with TLS"},
    ConfigOption{"zookeeper.ssl.keystore.location", kString, nullptr,
                 "As ssl.keystore.location, for the connection to ZooKeeper"},
    ConfigOption{"zookeeper.ssl.keystore.password", kPassword, nullptr,
                 "As ssl.keystore.password, for the connection to ZooKeeper"},
    ConfigOption{"zookeeper.ssl.truststore.location", kString, nullptr,
                 "As ssl.truststore.location, for the connection to ZooKeeper"},
    ConfigOption{"zookeeper.ssl.truststore.password", kPassword, nullptr,
                 "As ssl.truststore.password, for the connection to ZooKeeper"},
    ConfigOption{"zookeeper.ssl.enabled.protocols", kList, nullptr,
                 "As ssl.enabled.protocols, for the connection to ZooKeeper"},
    ConfigOption{"zookeeper.ssl.cipher.suites", kList, nullptr,
                 "As ssl.cipher.suites, for the connection to ZooKeeper"},
    ConfigOption{"zookeeper.ssl.endpoint.identification.algorithm", kString, "HTTPS",
                 "If it is empty, ZooKeeper's certificate need not have its host name"},
    // SASL.
    ConfigOption{"sasl.enabled.mechanisms", kList, "GSSAPI",
                 "The mechanisms of SASL listeners: PLAIN, SCRAM-SHA-256, SCRAM-SHA-512 or "
                 "OAUTHBEARER. Garam does not support Kafka's default, so set this key"},
    ConfigOption{"sasl.jaas.config", kPassword, nullptr,
                 "A login module and its users; read only with the prefix "
                 "listener.name.NAME.MECHANISM."},
    ConfigOption{"garam.sasl.plain.scram.users.enable", kBoolean, "true",
                 "Whether a SCRAM user can also log in with PLAIN. With false, PLAIN accepts only "
                 "the users of the JAAS configuration, as in Kafka"},
    ConfigOption{"sasl.mechanism.inter.broker.protocol", kString, "GSSAPI",
                 "The mechanism whose login module holds the broker's password on the inter-broker "
                 "listener"},
    ConfigOption{"sasl.mechanism.controller.protocol", kString, "GSSAPI",
                 "The mechanism whose login module holds the broker's password on the controller "
                 "listener"},
    ConfigOption{"sasl.server.callback.handler.class", kClass, nullptr,
                 "Only Kafka's own handlers are supported; OAuthBearerValidatorCallbackHandler "
                 "verifies the signatures of tokens"},
    ConfigOption{"sasl.oauthbearer.jwks.endpoint.url", kString, nullptr,
                 "The http, https or file URL of the JSON Web Key Set that verifies tokens"},
    ConfigOption{"sasl.oauthbearer.jwks.endpoint.refresh.ms", kLong, "3600000",
                 "How often the key set is read again"},
    ConfigOption{"sasl.oauthbearer.jwks.endpoint.retry.backoff.ms", kLong, "100",
                 "The first delay after a failure to read the key set"},
    ConfigOption{"sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms", kLong, "10000",
                 "The longest delay after a failure to read the key set"},
    ConfigOption{"sasl.oauthbearer.expected.issuer", kString, nullptr,
                 "The issuer that a signed token must name"},
    ConfigOption{"sasl.oauthbearer.expected.audience", kList, nullptr,
                 "The audiences of which a signed token must name one"},
    ConfigOption{"sasl.oauthbearer.allow.unverified.issuer", kBoolean, "false",
                 "Whether the expected issuer may be unset, so that any issuer is accepted"},
    ConfigOption{"sasl.oauthbearer.allow.unverified.audience", kBoolean, "false",
                 "Whether the expected audience may be unset, so that any audience is accepted"},
    ConfigOption{"sasl.oauthbearer.sub.claim.name", kString, "sub",
                 "The claim of a signed token that holds the user name"},
    ConfigOption{"sasl.oauthbearer.clock.skew.seconds", kInt, "30",
                 "The tolerated difference between the clocks of the broker and the issuer"},
};

constexpr std::string_view kSecurityPrefixes[] = {
    "allow.everyone.",
    "authorizer.",
    "connection.failed.authentication.",
    "connections.max.reauth.",
    "garam.sasl.",
    "garam.ssl.",
    "principal.builder.",
    "sasl.",
    "ssl.",
    "super.user",
};

}  // namespace

std::span<const ConfigOption> SecurityOptions() { return kSecurityOptions; }

bool IsSecurityKey(std::string_view name) {
  return std::ranges::any_of(kSecurityPrefixes,
                             [name](std::string_view prefix) { return name.starts_with(prefix); });
}

}  // namespace garam
