# An image with the Debian package that Tools/package makes. docs/guides/node.md shows how to use it.
FROM swift:6.3-bookworm AS build
WORKDIR /starling
COPY . .
RUN ./Tools/package --output /package

FROM debian:bookworm-slim
COPY --from=build /package/*.deb /package/
RUN apt-get update \
    && apt-get install --yes --no-install-recommends /package/*.deb \
    && rm -rf /package /var/lib/apt/lists/*
USER starling
WORKDIR /var/lib/starling
VOLUME /var/lib/starling
EXPOSE 30303/tcp 30303/udp 8545/tcp
ENTRYPOINT ["starling"]
CMD ["--help"]
