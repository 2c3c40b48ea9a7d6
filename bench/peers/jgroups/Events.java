// A member of a JGroups cluster that times messages, views and its join. It speaks the lines of ../events/member.ts.
// Arguments: stack, index.
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Scanner;
import java.util.concurrent.CountDownLatch;
import org.jgroups.ExtendedReceiverAdapter;
import org.jgroups.JChannel;
import org.jgroups.Message;
import org.jgroups.View;

public class Events extends ExtendedReceiverAdapter {
  static final int PIECE_BYTES = 1_000_000, PING_BYTES = 100;

  final List<byte[]> state = new ArrayList<>();
  final CountDownLatch hasState = new CountDownLatch(1);
  final StringBuilder delays = new StringBuilder();

  public static void main(String[] args) throws Exception {
    Thread.currentThread().setUncaughtExceptionHandler((thread, error) -> System.out.println("failed " + error));
    Events member = new Events();
    JChannel channel = new JChannel(args[0]);
    channel.setName("member-" + args[1]);
    channel.setReceiver(member);
    System.out.println("started");
    for (Scanner in = new Scanner(System.in); in.hasNext(); ) {
      String command = in.next();
      if (command.equals("join")) member.join(channel, in.nextInt());
      else if (command.equals("ping")) ping(channel, in.nextInt(), in.nextInt());
      else channel.disconnect();
    }
    Runtime.getRuntime().halt(0);
  }

  void join(JChannel channel, int pieces) throws Exception {
    for (int i = 0; i < pieces; i++) state.add(new byte[PIECE_BYTES]);
    state.forEach(new Random()::nextBytes);
    channel.connect("bench", null, null, 30_000);
    if (channel.getView().size() > 1) hasState.await();
    double at = now();
    System.out.println("joined " + at + " " + state.stream().mapToLong(piece -> piece.length).sum());
  }

  static void ping(JChannel channel, int count, int atOnce) throws Exception {
    for (int left = count - 1; left >= 0; left--) {
      channel.send(new Message(null, null, ByteBuffer.allocate(PING_BYTES).putDouble(now()).putInt(left).array()));
      if (left % atOnce == 0) Thread.sleep(2);
    }
  }

  @Override
  public synchronized void receive(Message message) {
    ByteBuffer ping = ByteBuffer.wrap(message.getBuffer());
    delays.append(' ').append(Math.round(1000 * (now() - ping.getDouble())));
    if (ping.getInt() > 0) return;
    System.out.println("delays" + delays);
    delays.setLength(0);
  }

  @Override
  public void viewAccepted(View view) {
    double at = now();
    System.out.println("view-" + view.size() + " " + at);
  }

  @Override
  public void getState(OutputStream out) {
    try (out) {
      for (byte[] piece : state) out.write(piece);
    } catch (IOException error) {
      System.out.println("failed " + error);
    }
  }

  @Override
  public void setState(InputStream in) {
    try (in) {
      for (byte[] piece; in.readNBytes(piece = new byte[PIECE_BYTES], 0, PIECE_BYTES) == PIECE_BYTES; ) state.add(piece);
      hasState.countDown();
    } catch (IOException error) {
      System.out.println("failed " + error);
    }
  }

  /** Milliseconds on the monotonic clock, which all processes of the machine share. */
  static double now() {
    return System.nanoTime() / 1e6;
  }
}
