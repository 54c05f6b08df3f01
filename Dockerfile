# One member of Quorate. Data is in the volume. Put flags after the image name; variables and files work as without a container:
#
#     docker build --tag quorate .
#     docker run --publish 2379:2379 --volume quorate:/var/lib/quorate quorate
FROM node:24-slim AS build
WORKDIR /src
# This copies only the files that .dockerignore names.
COPY . .
RUN npm ci --no-audit --no-fund
RUN npm pack
RUN npm install --prefix installed --no-audit --no-fund ./quorate-*.tgz

FROM node:24-slim
COPY --from=build /src/installed /opt/quorate
RUN ln -s /opt/quorate/node_modules/.bin/quorate /usr/local/bin/quorate \
 && install --directory --owner=1000 --group=1000 --mode=0700 /var/lib/quorate
# This is the base's user `node`. Kubernetes can check `runAsNonRoot` only against a number.
USER 1000:1000
# Flags, ETCD_* variables and a configuration file override these defaults.
ENV QUORATE_DEFAULT_LISTEN_CLIENT_URLS=http://0.0.0.0:2379 QUORATE_DEFAULT_ADVERTISE_CLIENT_URLS=http://127.0.0.1:2379
# A member keeps its data below its working directory, unless --data-dir is set.
WORKDIR /var/lib/quorate
VOLUME /var/lib/quorate
EXPOSE 2379 2380
# Node takes the command's place as process 1, so SIGTERM reaches the member.
ENTRYPOINT ["quorate"]
CMD []
