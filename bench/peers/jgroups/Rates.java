// A member of a JGroups cluster that multicasts and counts. It speaks the lines of ../program.ts, and its messages have
// the layout of ../../payload.ts. Arguments: stack, index, members, bytes of a message.
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.Scanner;
import java.util.concurrent.FutureTask;
import org.jgroups.ExtendedReceiverAdapter;
import org.jgroups.JChannel;
import org.jgroups.Message;
import org.jgroups.View;

public class Rates extends ExtendedReceiverAdapter {
  /** Retransmissions take time; before this limit no message counts as lost. */
  static final long QUIET_NANOS = 20_000_000_000L;

  final JChannel channel;
  final int index, bytes;
  /** By sender: the next number, and the deliveries of this trial. */
  final long[] next, delivered;
  long misordered, damaged, number;
  volatile boolean isSending;
  FutureTask<Long> sender;

  Rates(String[] args) throws Exception {
    channel = new JChannel(args[0]);
    index = Integer.parseInt(args[1]);
    next = new long[Integer.parseInt(args[2])];
    delivered = next.clone();
    bytes = Integer.parseInt(args[3]);
  }

  public static void main(String[] args) throws Exception {
    Thread.currentThread().setUncaughtExceptionHandler((thread, error) -> System.out.println(error));
    Rates member = new Rates(args);
    member.channel.setName("member-" + member.index);
    member.channel.setReceiver(member);
    member.channel.connect("bench");
    System.out.println("ready");
    for (Scanner in = new Scanner(System.in); in.hasNext(); ) member.obey(in);
    Runtime.getRuntime().halt(0);
  }

  void obey(Scanner in) throws Exception {
    String command = in.next();
    if (command.equals("run")) {
      run((long) Double.parseDouble(in.next()), (long) Double.parseDouble(in.next()), in.nextInt() == 1);
    } else if (command.equals("stop")) {
      isSending = false;
      System.out.println("stopped " + sender.get());
    } else {
      long sent = 0;
      for (int i = 0; i < next.length; i++) sent += in.nextLong();
      drain(sent);
    }
  }

  @Override
  public void viewAccepted(View view) {
    if (view.size() == next.length) System.out.println("full");
  }

  @Override
  public synchronized void receive(Message message) {
    byte[] raw = message.getRawBuffer();
    int at = message.getOffset(), from = raw[at] & 0xff;
    if (message.getLength() != bytes || from >= next.length || raw[at + bytes - 1] != raw[at + 1]) {
      damaged++;
      return;
    }
    long got = ByteBuffer.wrap(raw).order(ByteOrder.LITTLE_ENDIAN).getLong(at) << 8 >>> 16;
    if (got != next[from]) misordered++;
    next[from] = got + 1;
    delivered[from]++;
  }

  /** Sends as fast as flow control allows. JGroups keeps the array of a message, so each has its own. */
  long send() throws Exception {
    long first = number;
    for (; isSending; number++) {
      ByteBuffer message = ByteBuffer.allocate(bytes).order(ByteOrder.LITTLE_ENDIAN);
      message.putLong(number << 8 | index).put(bytes - 1, (byte) number);
      channel.send(new Message(null, null, message.array()));
    }
    return number - first;
  }

  void run(long warmUpMillis, long measuredMillis, boolean isSender) throws Exception {
    isSending = isSender;
    new Thread(sender = new FutureTask<>(this::send)).start();
    Thread.sleep(warmUpMillis);
    double cpu = cpuSeconds();
    long[] before = counts();
    long from = System.nanoTime();
    Thread.sleep(measuredMillis);
    long[] after = counts();
    double millis = (System.nanoTime() - from) / 1e6;
    Arrays.setAll(after, i -> after[i] - before[i]);
    System.out.println("measured " + millis + " " + (cpuSeconds() - cpu) + " NaN " + words(after));
  }

  void drain(long sent) throws Exception {
    long until = System.nanoTime() + QUIET_NANOS;
    while (Arrays.stream(counts()).sum() < sent && System.nanoTime() < until) Thread.sleep(10);
    synchronized (this) {
      long missing = Math.max(0, sent - Arrays.stream(delivered).sum());
      System.out.println("drained " + words(missing, misordered, damaged) + " " + words(delivered));
      Arrays.fill(delivered, misordered = damaged = 0);
    }
  }

  synchronized long[] counts() {
    return delivered.clone();
  }

  static double cpuSeconds() {
    return ProcessHandle.current().info().totalCpuDuration().orElseThrow().toNanos() / 1e9;
  }

  static String words(long... numbers) {
    return String.join(" ", Arrays.stream(numbers).mapToObj(Long::toString).toArray(String[]::new));
  }
}
