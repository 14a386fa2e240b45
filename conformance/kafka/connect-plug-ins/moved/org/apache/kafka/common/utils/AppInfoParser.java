package org.apache.kafka.common.utils;

/** The file connectors ask a class of this name for their version. Kafka 4.4 has moved the class to another package. */
public final class AppInfoParser {
    public static String getVersion() {
        return "4.3.1";
    }
}
