# One member of Quorate. Data is in the volume. Put flags after the image name; variables and files work as without a container:
#
#     docker build --tag quorate .
#     docker run --publish 127.0.0.1:2379:2379 --volume quorate:/var/lib/quorate quorate
#
# The targets etcd-3.5, etcd-3.6 and etcd-3.7 replace etcd's image of that version:
#
#     docker build --target etcd-3.6 --tag quorate:etcd-3.6 .

# Another base needs Node.js 26, npm and glibc 2.34.
ARG BASE=node:26-slim

FROM $BASE AS build
WORKDIR /src
# This copies only the files that .dockerignore names.
COPY . .
RUN npm ci --no-audit --no-fund
RUN npm pack
RUN npm install --prefix installed --no-audit --no-fund ./quorate-*.tgz

# All targets share these layers.
FROM $BASE AS installed
COPY --from=build /src/installed /opt/quorate
# With these code caches, a container starts quickly even if its file system is read-only.
RUN node /opt/quorate/node_modules/quorate/dist/fill-cache.js
EXPOSE 2379 2380

FROM installed AS etcd
USER 0
# The program takes its role from the name of its link.
RUN for name in quorate etcd etcdctl etcdutl; do ln -s /opt/quorate/node_modules/.bin/quorate /usr/local/bin/$name; done \
 && mkdir -p /var/etcd /var/lib/etcd
WORKDIR /var/lib/etcd
ENTRYPOINT []
CMD ["/usr/local/bin/etcd"]

# These are targets, because with a build argument buildah's cache of layers gives one tag the version of another.
FROM etcd AS etcd-3.5
ENV QUORATE_DEFAULT_ADVERTISE_VERSION=3.5.30

FROM etcd AS etcd-3.6
ENV QUORATE_DEFAULT_ADVERTISE_VERSION=3.6.14

FROM etcd AS etcd-3.7
ENV QUORATE_DEFAULT_ADVERTISE_VERSION=3.7.1

# The last target is the default.
FROM installed AS quorate
RUN ln -s /opt/quorate/node_modules/.bin/quorate /usr/local/bin/quorate \
 && install --directory --owner=1000 --group=1000 --mode=0700 /var/lib/quorate
# This is the base's user `node`. Kubernetes can check `runAsNonRoot` only against a number.
USER 1000:1000
# Flags, ETCD_* variables and a configuration file override these defaults.
ENV QUORATE_DEFAULT_LISTEN_CLIENT_URLS=http://0.0.0.0:2379 QUORATE_DEFAULT_ADVERTISE_CLIENT_URLS=http://127.0.0.1:2379
# A member keeps its data below its working directory, unless --data-dir is set.
WORKDIR /var/lib/quorate
VOLUME /var/lib/quorate
# Node takes the command's place as process 1, so SIGTERM reaches the member.
ENTRYPOINT ["quorate"]
CMD []
