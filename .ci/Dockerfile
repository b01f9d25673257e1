# An image with pravo and the programs that a job of CI needs. Its context holds the unpacked archives as amd64 and arm64.
FROM debian:bookworm-slim
RUN apt-get update \
    && apt-get install -y --no-install-recommends ca-certificates curl gh git openssh-client \
    && rm -rf /var/lib/apt/lists/* \
    && git config --system --add safe.directory '*'
ARG TARGETARCH
COPY $TARGETARCH/pravo /usr/local/bin/pravo
COPY $TARGETARCH/LICENSE $TARGETARCH/NOTICE $TARGETARCH/CRATES.txt /usr/local/share/doc/pravo/
COPY $TARGETARCH/proto /usr/local/share/doc/pravo/proto
CMD ["pravo", "--help"]
