# A database with logical replication, for tests only. PostgreSQL has the PostgreSQL License.
ARG DEBIAN_RELEASE
FROM debian:${DEBIAN_RELEASE}-slim
# The packages are only unpacked. That leaves out Perl and the JIT compiler, which would double the size.
RUN apt-get update && cd /tmp \
 && apt-get download $(apt-get install -s --no-install-recommends postgresql | awk '/^Inst/ && $2 !~ /llvm|z3|perl|locales/ { print $2 }') \
 && for package in *.deb; do dpkg-deb --fsys-tarfile "$package" | tar -x --keep-directory-symlink -C / || exit; done \
 && rm -rf /tmp/*.deb /var/lib/apt/lists /usr/lib/postgresql/*/lib/bitcode /usr/share/locale \
 && ln -s /usr/lib/postgresql/*/bin/* /usr/local/bin && useradd --uid 1000 postgres && install -d -o postgres /data
USER 1000:1000
ENV PGDATA=/data/db PGHOST=/tmp
STOPSIGNAL SIGINT
CMD test -d $PGDATA || { initdb --no-sync --no-locale --encoding=UTF8 && echo 'host all all all scram-sha-256' >>$PGDATA/pg_hba.conf; }; \
    chmod 700 $PGDATA && exec postgres -h '*' -k /tmp --wal_level=logical --jit=off --fsync=off
