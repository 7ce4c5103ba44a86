FROM debian:12
ADD drd-0.4.0-linux-x86_64.tar.gz /opt/
ENV PATH=/opt/drd-0.4.0-linux-x86_64/bin:$PATH
COPY server entrypoint.sh /usr/local/bin/
ENTRYPOINT ["entrypoint.sh", "server"]
