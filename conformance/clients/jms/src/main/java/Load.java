import jakarta.jms.Connection;
import jakarta.jms.JMSException;
import jakarta.jms.Message;
import jakarta.jms.Session;
import jakarta.jms.CompletionListener;
import jakarta.jms.TransactionRolledBackException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.qpid.jms.JmsConnectionFactory;

/** Work for benchmarks and kills: `Load URL VERB ARGUMENTS`. */
public class Load {
    private static JmsConnectionFactory factory;

    private interface Work { void run(Connection connection) throws Exception; }

    public static void main(String[] arguments) throws Exception {
        factory = new JmsConnectionFactory(arguments[0]);
        switch (arguments[1]) {
            case "pass" -> pass(arguments[2], arguments[3], Integer.parseInt(arguments[4]), Integer.parseInt(arguments[5]));
            case "count" -> count(arguments[2]);
            case "send" -> insist(arguments[2], Session.AUTO_ACKNOWLEDGE);
            case "commit" -> insist(arguments[2], Session.SESSION_TRANSACTED);
            case "relay" -> relay(arguments[2], arguments[3]);
            case "print" -> print(arguments[2]);
            default -> throw new IllegalArgumentException(arguments[1]);
        }
        System.exit(0);
    }

    /** Durable messages of 1 KB from each producer to its consumer. `how`: one by one, 100 at a time, or in transactions of ten. */
    private static void pass(String queue, String how, int pairs, int count) throws Exception {
        boolean isTransacted = how.equals("transacted");
        List<Thread> threads = new ArrayList<>();
        for (int pair = 0; pair < pairs; pair++) {
            String name = queue + pair;
            var isSubscribed = new CountDownLatch(1);
            threads.add(thread(connection -> {
                var session = connection.createSession(isTransacted ? Session.SESSION_TRANSACTED : Session.AUTO_ACKNOWLEDGE);
                var consumer = session.createConsumer(session.createQueue(name));
                isSubscribed.countDown();
                for (int at = 1; at <= count; at++) {
                    if (consumer.receive(60_000).getIntProperty("n") != at) throw new IllegalStateException("out of order");
                    if (isTransacted && at % 10 == 0) session.commit();
                }
            }));
            isSubscribed.await();
            threads.add(thread(connection -> {
                var session = connection.createSession(isTransacted ? Session.SESSION_TRANSACTED : Session.AUTO_ACKNOWLEDGE);
                var producer = session.createProducer(session.createQueue(name));
                var room = new Semaphore(100);
                var listener = new CompletionListener() {
                    public void onCompletion(Message message) { room.release(); }
                    public void onException(Message message, Exception error) { fail(error); }
                };
                for (int at = 1; at <= count; at++) {
                    var message = session.createBytesMessage();
                    message.writeBytes(new byte[1000]);
                    message.setIntProperty("n", at);
                    if (how.equals("pipelined")) {
                        room.acquire();
                        producer.send(message, listener);
                    } else {
                        producer.send(message);
                    }
                    if (isTransacted && at % 10 == 0) session.commit();
                }
                room.acquire(100);
            }));
        }
        for (Thread thread : threads) thread.join();
    }

    /** Sends 0, 1, 2 … without end, each number once, and prints those that were accepted. */
    private static void count(String queue) {
        int[] next = {0};
        forEver(connection -> {
            var session = connection.createSession();
            var producer = session.createProducer(session.createQueue(queue));
            for (; ; Thread.sleep(2)) {
                int number = next[0]++;
                producer.send(session.createTextMessage("" + number));
                System.out.println(number);
            }
        });
    }

    /** Four producers send numbers without end, and print each. One is sent again only if its transaction was reported as rolled back. */
    private static void insist(String queue, int mode) throws Exception {
        var next = new AtomicInteger();
        Work work = connection -> {
            var session = connection.createSession(mode);
            var producer = session.createProducer(session.createQueue(queue));
            for (int number = next.getAndIncrement(); ; ) {
                try {
                    producer.send(session.createTextMessage("" + number));
                    if (session.getTransacted()) session.commit();
                    System.out.println(number);
                    number = next.getAndIncrement();
                } catch (TransactionRolledBackException rolledBack) {
                    System.err.println(rolledBack.getMessage());
                }
            }
        };
        for (Thread thread : List.of(thread(work), thread(work), thread(work), thread(work))) thread.join();
    }

    /** Moves messages in transactions. */
    private static void relay(String from, String to) {
        forEver(connection -> {
            var session = connection.createSession(Session.SESSION_TRANSACTED);
            var consumer = session.createConsumer(session.createQueue(from));
            var producer = session.createProducer(session.createQueue(to));
            for (; ; session.commit()) {
                Message message = consumer.receive();
                for (int at = 0; message != null; message = ++at < 5 ? consumer.receiveNoWait() : null) producer.send(message);
            }
        });
    }

    /** Prints each message, and whether it says that it is redelivered. */
    private static void print(String queue) {
        forEver(connection -> {
            var session = connection.createSession(Session.CLIENT_ACKNOWLEDGE);
            var consumer = session.createConsumer(session.createQueue(queue));
            for (Message message; (message = consumer.receive()) != null; message.acknowledge()) {
                System.out.println(message.getBody(String.class) + " " + message.getJMSRedelivered());
            }
        });
    }

    private static void forEver(Work work) {
        while (true) {
            try (Connection connection = factory.createConnection()) {
                connection.start();
                work.run(connection);
            } catch (JMSException lost) {
                System.err.println(lost.getMessage());
                java.util.concurrent.locks.LockSupport.parkNanos(50_000_000);
            } catch (Exception error) {
                fail(error);
            }
        }
    }

    private static Thread thread(Work work) {
        var thread = new Thread(() -> {
            try (Connection connection = factory.createConnection()) {
                connection.start();
                work.run(connection);
            } catch (Exception error) {
                fail(error);
            }
        });
        thread.start();
        return thread;
    }

    private static void fail(Exception error) {
        error.printStackTrace();
        System.exit(1);
    }
}
