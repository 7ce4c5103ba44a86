#!/bin/sh
# Applies a jq filter to the data of the first run in a page of drd report.
#   page_data.sh PAGE FILTER
sed -n 's/^<script type="application.octet-stream" id="data">\([^<]*\).*/\1/p' "$1" | base64 -d | gunzip | jq -r ".runs[0] | $2"
