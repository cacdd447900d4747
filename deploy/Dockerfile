# In the root of the repository: docker build -f deploy/Dockerfile -t stratakv:local .
FROM rust:1.100-slim-bookworm AS native
WORKDIR /src
COPY packages/file-io-native/native .
RUN cargo build --release --locked

FROM node:26-bookworm-slim AS build
WORKDIR /src
COPY . .
RUN npm ci --ignore-scripts
COPY --from=native /src/target/release/libstratakv_file_io.so .
RUN mv libstratakv_file_io.so "packages/file-io-native/stratakv-file-io.linux-$(node -p process.arch)-gnu.node"
RUN node deploy/install.mjs /opt/stratakv

FROM node:26-bookworm-slim
COPY --from=build /opt/stratakv /opt/stratakv
ENV PATH=/opt/stratakv/bin:$PATH
# A new named volume takes its owner from this directory.
RUN install -d -o 10001 -g 10001 /data
VOLUME /data
# The user is a number, so that Kubernetes can verify runAsNonRoot.
USER 10001:10001
# PD, the store, and the status server with the dashboard.
EXPOSE 2379 20160 20180
HEALTHCHECK --interval=10s --timeout=5s --start-period=2m \
  CMD ["node", "-e", "fetch('http://127.0.0.1:20180/ready').then(({ ok }) => process.exit(ok ? 0 : 1))"]
ENTRYPOINT ["stratakv"]
# A single node for clients on the Docker host, which must publish 2379 and 20160 under the same numbers.
CMD ["server", "--data-dir=/data/stratakv", "--status-addr=0.0.0.0:20180", \
  "--addr=0.0.0.0:20160", "--advertise-addr=127.0.0.1:20160", \
  "--pd-addr=0.0.0.0:2379", "--advertise-pd-addr=127.0.0.1:2379"]
