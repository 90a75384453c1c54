#!/bin/bash
# Writes the files in stores/ with keytool from Java 17. Their keys protect nothing.
set -euo pipefail
export LC_ALL=C.UTF-8
cd "$(dirname "$0")/stores"
rm -f ./*
work=$(mktemp --directory)
trap 'rm -rf "$work"' EXIT

kt() { keytool -J-XX:TieredStopAtLevel=1 "$@" -noprompt; }
pair=(-genkeypair -keyalg EC -groupname secp256r1 -validity 36500)
keys=(-keystore keys.jks -storetype JKS -storepass store-secret)
kt "${pair[@]}" "${keys[@]}" -alias ca -keypass 키-secret -dname CN=ca -ext bc:c
kt "${pair[@]}" "${keys[@]}" -alias server -keypass 키-secret -signer ca -signerkeypass 키-secret \
  -dname 'CN=localhost, OU=Lab, O=Garam, C=KR' -ext san=dns:localhost,ip:127.0.0.1
kt -exportcert "${keys[@]}" -alias ca -file "$work/ca.der"
kt -delete "${keys[@]}" -alias ca

copy=(-importkeystore -srckeystore keys.jks -srcstorepass store-secret -srcalias server -srckeypass 키-secret
  -deststorepass store-secret -destkeypass store-secret)
kt "${copy[@]}" -destkeystore keys.p12
kt "${copy[@]}" -destkeystore keys-legacy.p12 -J-Dkeystore.pkcs12.legacy # RC2-40 and 3DES, as in Java 8.

trust=(-importcert -alias ca -file "$work/ca.der" -storepass trust-secret)
kt "${trust[@]}" -keystore trust.jks -storetype JKS
kt "${trust[@]}" -keystore trust.p12
kt "${trust[@]}" -keystore trust-legacy.p12 -J-Dkeystore.pkcs12.legacy
