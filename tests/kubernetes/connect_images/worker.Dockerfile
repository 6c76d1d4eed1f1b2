# Stands in for apache/kafka, which is Alpine with Bash and Java. Like that image, it has BusyBox, and a user with a name.
# Only tests use it. OpenJDK has the licence GPL-2.0 with the Classpath exception, and BusyBox GPL-2.0.
ARG DEBIAN_RELEASE
FROM debian:${DEBIAN_RELEASE}-slim
RUN mkdir -p /usr/share/man/man1 && apt-get update \
 && apt-get install -y --no-install-recommends -o Dpkg::Options::=--force-unsafe-io busybox default-jre-headless \
 && rm -rf /var/lib/apt/lists \
 && for tool in cat cp find grep mkdir sed sh; do ln -s /bin/busybox /usr/local/bin/$tool || exit; done \
 && useradd --uid 1000 --create-home appuser
COPY --chown=1000:1000 kafka /opt/kafka
USER appuser
