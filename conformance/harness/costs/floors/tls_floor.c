/* tls_floor SOCKET CERTIFICATE KEY FILE: receives one connection's bytes through TLS, appends them to a file, and prints its CPU-seconds. */

#include <fcntl.h>
#include <openssl/ssl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

/* The bytes of one read from the socket, and of one write to the file. */
enum { STEP = 256 * 1024 };

static void require(int holds, const char *what) {
    if (!holds) {
        fprintf(stderr, "tls_floor: cannot %s\n", what);
        exit(1);
    }
}

int main(int count, char **arguments) {
    require(count == 5, "run without four arguments");
    int connection = atoi(arguments[1]), step = STEP;
    int file = open(arguments[4], O_WRONLY | O_CREAT | O_EXCL, 0600);
    require(file >= 0, "create the file");

    SSL *tls = SSL_new(SSL_CTX_new(TLS_server_method()));
    require(SSL_use_certificate_chain_file(tls, arguments[2]) == 1, "read the certificate");
    require(SSL_use_PrivateKey_file(tls, arguments[3], SSL_FILETYPE_PEM) == 1, "read the key");
    SSL_set_read_ahead(tls, 1);
    SSL_set_default_read_buffer_len(tls, STEP);
    SSL_set_fd(tls, connection);
    require(SSL_accept(tls) == 1, "complete the handshake");
    require(setsockopt(connection, SOL_SOCKET, SO_RCVLOWAT, &step, sizeof step) == 0, "set the low watermark");

    static char buffer[STEP];
    clock_t begun = clock();
    for (int filled = STEP, received; filled == STEP;) {
        filled = 0;
        while (filled < STEP && (received = SSL_read(tls, buffer + filled, STEP - filled)) > 0) filled += received;
        require(write(file, buffer, filled) == filled, "append");
    }
    printf("%f\n", (double)(clock() - begun) / CLOCKS_PER_SEC);
}
