package kraftsim;

import java.util.Random;

/** The generator of a modelled node. With the same state, a real node draws the same election timeouts. */
final class Xoshiro extends Random {
    private static final long serialVersionUID = 1;
    private final long[] state;

    Xoshiro(long[] state) {
        super(0);
        this.state = state.clone();
    }

    @Override
    public long nextLong() {
        long result = Long.rotateLeft(state[0] + state[3], 23) + state[0];
        long shifted = state[1] << 17;
        state[2] ^= state[0];
        state[3] ^= state[1];
        state[1] ^= state[2];
        state[0] ^= state[3];
        state[2] ^= shifted;
        state[3] = Long.rotateLeft(state[3], 45);
        return result;
    }

    @Override
    protected int next(int bits) {
        return (int) (nextLong() >>> (Long.SIZE - bits));
    }

    @Override
    public int nextInt(int bound) {
        if (bound <= 0) {
            return super.nextInt(bound);
        }
        return (int) Long.remainderUnsigned(nextLong(), bound);
    }

    @Override
    public int nextInt(int origin, int bound) {
        return origin + nextInt(bound - origin);
    }
}
