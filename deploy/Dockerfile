# Garam's container image. See docs/containers.md.
#   docker build -f deploy/Dockerfile -t garam .
# compiles the package in a container first. `./dev image` compiles it on this machine instead.
ARG PACKAGE=compiled

FROM mambaorg/micromamba:2.9.0 AS toolchain
USER root
COPY deploy/install_toolchain.sh /
RUN /install_toolchain.sh /opt/toolchain

FROM debian:bookworm-slim AS compiled
COPY --from=toolchain /opt/toolchain /opt/toolchain
ENV PATH=/opt/toolchain/bin:$PATH
COPY . /garam
RUN --mount=type=cache,target=/root/.cache/ccache /garam/dev package

FROM scratch AS made
COPY build/package /garam/build/package

FROM ${PACKAGE} AS package

FROM debian:bookworm-slim
# On most machines the first user has ID 1000 and owns the mounted directories. Other Kafka images use it too.
# The package's configuration has no passwords here, and a container may run with any user ID.
RUN --mount=type=bind,from=package,source=/garam/build/package,target=/package \
    useradd --uid 1000 --user-group --home-dir /var/lib/kafka --no-create-home garam && \
    apt-get update && \
    apt-get install --yes --no-install-recommends /package/*.deb ca-certificates netcat-openbsd && \
    chmod 644 /etc/garam/server.properties && \
    rm -rf /var/lib/apt/lists/* /var/cache/apt/* /var/log/* /var/lib/garam
COPY deploy/container/ /usr/lib/garam/
# Provide the paths of the Apache, Confluent and Bitnami images. A configuration file mounted at any of them
# appears in /etc/kafka. Test harnesses edit the scripts in /etc/confluent/docker as the broker's user.
RUN install --directory --owner garam --group root --mode 775 \
      /var/lib/kafka /var/lib/kafka/data /bitnami /bitnami/kafka /bitnami/kafka/data \
      /etc/kafka /etc/confluent/docker && \
    install --owner garam --group root --mode 775 /usr/lib/garam/confluent/* /etc/confluent/docker && \
    mkdir --parents /etc/kafka/docker /opt/kafka /opt/bitnami/kafka /opt/bitnami/scripts/kafka /mnt/shared && \
    ln -s /usr/lib/garam/cub /usr/bin/cub && \
    ln -s /usr/bin /opt/kafka/bin && ln -s /usr/bin /opt/bitnami/kafka/bin && \
    for directory in /opt/kafka /opt/bitnami/kafka /bitnami/kafka /mnt/shared; do \
      ln -s /etc/kafka "$directory/config"; \
    done && \
    for start in /etc/kafka/docker/run /etc/confluent/docker/launch /opt/bitnami/scripts/kafka/run.sh; do \
      ln -s /usr/lib/garam/run "$start"; \
    done

USER garam
ENV KAFKA_GARAM_HTTP_LISTENER=localhost:9644
EXPOSE 9092
VOLUME /var/lib/kafka/data
HEALTHCHECK --interval=5s --timeout=4s --start-period=60s CMD ["/usr/lib/garam/health"]
CMD ["/usr/lib/garam/run"]
