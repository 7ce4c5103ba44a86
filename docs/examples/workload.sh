# A workload whose server never syncs its log: drd explore --faults --until failure -- sh workload.sh

# The server appends each request to its log, and acknowledges it by removing it.
DRD_NODE=n1 sh -c 'while sleep 1; do
    for f in *.put; do [ -f "$f" ] && cat "$f" >>log && rm "$f"; done
done' &

echo "DRD ready"
for i in 1 2 3; do
    echo "DRD action put node=n1"
    echo "value-$i;" >draft && mv draft $i.put
    while [ -f $i.put ]; do sleep 0.7; done
done

for i in 1 2 3; do
    grep -q "value-$i;" log ||
        echo "DRD broken durable data=value-$i;: the log lacks value $i"
done
