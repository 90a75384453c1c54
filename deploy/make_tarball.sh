#!/bin/bash
# make_tarball.sh PACKAGE.deb: creates a tarball next to the package. It contains the package's programs
# and every library that they need except the C library.
set -euo pipefail

package=$1
name=garam-$(dpkg-deb --field "$package" Version)-linux-$(uname -m)
work=$(mktemp --directory)
trap 'rm -rf "$work"' EXIT
tree=$work/$name

dpkg-deb --extract "$package" "$work"
mkdir "$tree" "$tree/config" "$tree/lib"
mv "$work/usr/bin" "$tree"
mv "$work/usr/lib/garam" "$tree/lib"
mv "$work/usr/share/garam/monitoring" "$tree"
mv "$work/usr/share/doc/garam" "$tree/licenses"
sed 's|^log.dirs=.*|# Relative to the directory in which the broker starts.\nlog.dirs=data|' \
  "$work/etc/garam/server.properties" >"$tree/config/server.properties"
chmod 640 "$tree/config/server.properties"  # Users add passwords to it.

ldd "$tree/bin/garamd" "$tree/bin/garam" | awk '$2 == "=>" {print $1, $3}' | sort --unique |
  while read -r soname library; do
    [[ $library != "$tree"/* ]] || continue
    file=$(realpath "$library")
    # Debian 12 records some files of /usr/lib under /lib.
    owner=$(dpkg-query --search "*${file#/usr}" | sed 's/:.*//; q')
    [[ $owner != libc6 ]] || continue
    install --mode 644 "$file" "$tree/lib/garam/$soname"
    install -D --mode 644 "/usr/share/doc/$owner/copyright" "$tree/licenses/libraries/$owner/copyright"
  done

# OpenSSL loads this provider at run time, for key stores from Java 8.
install -D --mode 644 "$(pkg-config --variable=modulesdir libcrypto)/legacy.so" "$tree/lib/garam/ossl-modules/legacy.so"

tar --create --gzip --owner 0 --group 0 --directory "$work" --file "$(dirname "$package")/$name.tar.gz" "$name"
