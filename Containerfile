# The lab as a server, from its npm package:
#   npm pack && podman build --format docker --tag tabswarm .
#   podman run --publish 5173:5173 --volume tabswarm:/data tabswarm --allow lab.example
# Docker takes the same with --file Containerfile. docs/guides/hosting.md says more.
ARG NODE=docker.io/library/node:26-slim
FROM ${NODE}

COPY tabswarm-*.tgz /tmp/tabswarm.tgz
RUN npm install --global --offline --omit=optional --no-audit --no-fund /tmp/tabswarm.tgz && rm /tmp/tabswarm.tgz \
  && mkdir /data && chown node /data
# Prepared data sets and the rooms' secret.
ENV XDG_DATA_HOME=/data
VOLUME /data
USER node
EXPOSE 5173
HEALTHCHECK --interval=30s --timeout=5s --start-period=15s \
  CMD node -e "fetch('http://127.0.0.1:5173').then(({ ok }) => process.exit(ok ? 0 : 1), () => process.exit(1))"
ENTRYPOINT ["tabswarm", "serve", "--host", "0.0.0.0", "--port", "5173", "--no-open"]
