# An image with the Debian package that Tools/package makes. docs/guides/node.md shows how to use it.
FROM swift:6.3.1-bookworm AS build
WORKDIR /starling
COPY . .
RUN ./Tools/setup --quic && ./Tools/package --output /package

FROM debian:bookworm-slim
COPY --from=build /package/*.deb /package/
# curl needs the CA certificates for https URLs. The package generates an Engine API secret, which all containers of this image
# would share; without it, each node generates its own.
RUN apt-get update \
    && apt-get install --yes --no-install-recommends /package/*.deb ca-certificates \
    && rm -rf /package /var/lib/apt/lists/* /var/lib/starling/jwtsecret
USER starling
WORKDIR /var/lib/starling
VOLUME /var/lib/starling
EXPOSE 30303/tcp 30303/udp 8545/tcp
ENTRYPOINT ["starling"]
CMD ["--help"]
