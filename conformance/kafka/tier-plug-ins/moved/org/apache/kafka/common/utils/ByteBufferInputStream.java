package org.apache.kafka.common.utils;

import java.io.ByteArrayInputStream;
import java.nio.ByteBuffer;

/** Aiven's plug-in needs a class of this name, which Kafka 4.4 has moved to another package. */
public final class ByteBufferInputStream extends ByteArrayInputStream {
    public ByteBufferInputStream(ByteBuffer buffer) {
        super(Utils.toArray(buffer));
    }
}
