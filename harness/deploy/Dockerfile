# The image of a campaign, with programs that were built on Debian 12, as here:
#   docker build -t quern-sim:0.3.0 -f harness/deploy/Dockerfile build/release/bin
FROM debian:12-slim
RUN apt-get update && \
    apt-get install -y --no-install-recommends libexpat1 libfmt9 libssl3 libstdc++6 libxxhash0 && \
    rm -rf /var/lib/apt/lists/*
COPY quern-sim quern-sim-planted /usr/local/bin/
# They start, and find their planted bug.
RUN quern-sim run --seeds 1..3
