import java.io.BufferedReader;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.requests.ProduceRequest;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.utils.internals.BufferSupplier;

/**
 * What pubbench and fanbench are to the other servers (see durable_peers.py): KafkaClient PORT FILE_OF_ROWS.
 *
 * It uses Kafka's encoders on a plain socket, so that the client costs as little as theirs. It answers each
 * command on standard input with a line of numbers, and stays running so that its compiled code stays warm.
 */
public class KafkaClient implements AutoCloseable {
    static final short VERSION = 12; // the last of Produce and Fetch that identifies a topic by name
    static final short ACKS_ALL = -1;
    static final int WAIT_MS = 60_000;
    static final ByteBuffer BATCH = ByteBuffer.allocate(2 << 20);
    static int port;
    static byte[][] rows;

    final SocketChannel socket = SocketChannel.open(new InetSocketAddress("127.0.0.1", port));
    final ByteBuffer input = ByteBuffer.allocateDirect(2 << 20);
    final BufferSupplier buffers = BufferSupplier.create();
    final String topic;
    RequestHeader header;

    KafkaClient(String topic) throws IOException {
        this.topic = topic;
        socket.setOption(StandardSocketOptions.TCP_NODELAY, true);
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }

    void send(AbstractRequest request) throws IOException {
        header = new RequestHeader(request.apiKey(), VERSION, "bench", 0);
        ByteBuffer body = request.serializeWithHeader(header);
        ByteBuffer[] parts = { ByteBuffer.allocate(4).putInt(0, body.remaining()), body };
        while (body.hasRemaining())
            socket.write(parts);
    }

    ByteBuffer read(int size) throws IOException {
        input.clear().limit(size);
        while (input.hasRemaining())
            if (socket.read(input) < 0)
                throw new EOFException("the broker closed the connection");
        return input.flip();
    }

    AbstractResponse receive() throws IOException {
        AbstractResponse response = AbstractResponse.parseResponse(read(read(4).getInt()), header);
        response.errorCounts().keySet().forEach(Errors::maybeThrow);
        return response;
    }

    void produce(int from, int to, String codec) throws IOException {
        var batch = MemoryRecords.builder(BATCH.clear(), Compression.of(codec).build(), TimestampType.CREATE_TIME, 0);
        long now = System.currentTimeMillis();
        for (int i = from; i < to; i++)
            batch.append(now, null, rows[i % rows.length]);
        var data = new ProduceRequestData().setAcks(ACKS_ALL).setTimeoutMs(WAIT_MS);
        data.topicData().add(new ProduceRequestData.TopicProduceData().setName(topic)
                .setPartitionData(List.of(new ProduceRequestData.PartitionProduceData().setRecords(batch.build()))));
        send(new ProduceRequest(data, VERSION));
    }

    /** Waits for rows from OFFSET on, decodes each, and returns the next offset. */
    int fetch(int offset) throws IOException {
        var partition = new FetchRequestData.FetchPartition().setFetchOffset(offset).setPartitionMaxBytes(1 << 20);
        send(new FetchRequest(new FetchRequestData().setMaxWaitMs(WAIT_MS).setMinBytes(1).setTopics(
                List.of(new FetchRequestData.FetchTopic().setTopic(topic).setPartitions(List.of(partition)))), VERSION));
        var response = ((FetchResponse) receive()).data().responses().get(0).partitions().get(0);
        int next = offset;
        for (var batch : FetchResponse.recordsOrFail(response).batches())
            try (var records = batch.streamingIterator(buffers)) {
                while (records.hasNext())
                    if (records.next().offset() != next++)
                        throw new IOException("rows are missing before offset " + next);
            }
        if (next == offset)
            throw new IOException("no row arrived at offset " + offset);
        return next;
    }

    /** The seconds until all rows are acknowledged, with up to WINDOW batches in flight. */
    double publish(int count, int window, int batch, String codec) throws IOException {
        long began = System.nanoTime();
        for (int sent = 0, acknowledged = 0; acknowledged < count; acknowledged += batch) {
            for (; sent < count && sent - acknowledged < window * batch; sent += batch)
                produce(sent, Math.min(sent + batch, count), codec);
            receive();
        }
        return (System.nanoTime() - began) / 1e9;
    }

    /** As publish, but until a subscriber with its own connection and thread has received all rows too. */
    double publishLive(int count, int window, int batch, String codec) throws Exception {
        try (var client = new KafkaClient(topic)) {
            var subscriber = new FutureTask<>(() -> client.replay(count));
            new Thread(subscriber).start();
            long began = System.nanoTime();
            publish(count, window, batch, codec);
            subscriber.get();
            return (System.nanoTime() - began) / 1e9;
        }
    }

    /** The p50 and p99 in microseconds, without the first second. Rows that fall due during a request form the next batch. */
    String latency(int count, int rate) throws Exception {
        long[] made = new long[count], took = new long[count];
        var subscriber = new FutureTask<>(() -> {
            try (var client = new KafkaClient(topic)) {
                for (int seen = 0, next; seen < count; seen = next) {
                    next = client.fetch(seen);
                    Arrays.fill(took, seen, next, System.nanoTime());
                }
            }
            return null;
        });
        new Thread(subscriber).start();
        long began = System.nanoTime();
        Arrays.setAll(made, i -> began + i * 1_000_000_000L / rate);
        for (int sent = 0, next = 0; sent < count; sent = next) {
            if (made[sent] > System.nanoTime()) {
                LockSupport.parkNanos(made[sent] - System.nanoTime());
                made[sent] = System.nanoTime(); // as in pubbench, a late wake-up does not count
            }
            while (next < count && made[next] <= System.nanoTime())
                next++;
            produce(sent, next, "none");
            receive();
        }
        subscriber.get();
        Arrays.setAll(took, i -> took[i] - made[i]);
        Arrays.sort(took, rate, count);
        return took[rate + (count - rate) / 2] / 1e3 + " " + took[rate + (count - rate) * 99 / 100] / 1e3;
    }

    /** Rows a second from the first request on. */
    double replay(int count) throws IOException {
        int seen = 0;
        long began = System.nanoTime();
        while (seen < count)
            seen = fetch(seen);
        return seen * 1e9 / (System.nanoTime() - began);
    }

    long stored(Admin admin) throws Exception {
        var partition = new TopicPartition(topic, 0);
        return admin.listOffsets(Map.of(partition, OffsetSpec.latest())).partitionResult(partition).get().offset();
    }

    Object run(Admin admin, String[] words) throws Exception {
        switch (words[0]) {
        case "create":
            admin.createTopics(List.of(new NewTopic(topic, 1, (short) 1))).all().get();
            while (!admin.listTopics().names().get().contains(topic))
                Thread.sleep(10);
            return stored(admin); // waits until the partition has a leader
        case "delete":
            admin.deleteTopics(List.of(topic)).all().get();
            return 0;
        case "stored":
            return stored(admin);
        case "publish":
            return publish(Integer.parseInt(words[2]), Integer.parseInt(words[3]), Integer.parseInt(words[4]), words[5]);
        case "live":
            return publishLive(Integer.parseInt(words[2]), Integer.parseInt(words[3]), Integer.parseInt(words[4]), words[5]);
        case "latency":
            return latency(Integer.parseInt(words[2]), Integer.parseInt(words[3]));
        case "replay":
            return replay(Integer.parseInt(words[2]));
        default:
            throw new IllegalArgumentException("no such command: " + words[0]);
        }
    }

    public static void main(String[] args) throws Exception {
        port = Integer.parseInt(args[0]);
        try (var lines = Files.lines(Path.of(args[1]))) {
            rows = lines.map(String::getBytes).toArray(byte[][]::new);
        }
        var commands = new BufferedReader(new InputStreamReader(System.in));
        try (var admin = Admin.create(Map.<String, Object>of("bootstrap.servers", "127.0.0.1:" + port))) {
            for (String line; (line = commands.readLine()) != null;) {
                String[] words = line.split(" ");
                try (var client = new KafkaClient(words[1])) {
                    System.out.println(client.run(admin, words));
                }
            }
        }
    }
}
