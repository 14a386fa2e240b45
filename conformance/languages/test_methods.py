"""Calls each method of the Python package. The suite `control` checks the effects on real clients."""

import datetime
import os
import signal
import subprocess
import sys

import pytest
from milena import Milena, MilenaError, _process
from payments import pay


@pytest.mark.milena(nodes=3, properties={"num.partitions": 2, "auto.create.topics.enable": False}, registry=True, rest=True)
def test_each_method(milena):
    assert milena.registry_url.startswith("http://") and milena.rest_url.startswith("http://")
    milena.create_topic("payments", configs={"retention.ms": -1})
    assert [len(it.in_sync_replicas) for it in milena.partitions("payments")] == [3, 3]
    with milena.on("Produce", nth=1, times=2).respond_with("NOT_ENOUGH_REPLICAS") as rule:
        pay(milena.bootstrap_servers)
        rule.wait(datetime.timedelta(seconds=10))
        assert rule.hits == 2
    assert [(it.key, it.value, it.headers) for it in milena.records("payments", count=1)] == [(None, b"paid", [])]
    assert milena.fence_producers("payments") == 1
    milena.on("Fetch", client_id="other", always=True).hold_response().remove()
    milena.on("Metadata").lose_request()
    for act in (milena.kill_node, milena.start_node, milena.fill_disk, milena.free_disk, milena.stop_node):
        act(2)
    with pytest.raises(MilenaError, match="a/b c"):
        milena.rebalance("a/b c")
    milena.reset()
    with pytest.raises(MilenaError, match="payments"):
        milena.records("payments")


def test_the_clock_advances():
    with Milena(virtual_clock=True) as milena:
        start = milena.now_ms
        milena.advance(datetime.timedelta(seconds=5))
        milena.advance(0.5)
        assert milena.now_ms - start == 5500
        milena.create_topic("payments", configs={"message.timestamp.type": "LogAppendTime"})
        pay(milena.bootstrap_servers)
        assert milena.records("payments")[0].timestamp_ms == milena.now_ms


@pytest.mark.milena(3)
def test_an_option_needs_a_name(request):
    with pytest.raises(TypeError, match="only keyword arguments.*got 3"):
        request.getfixturevalue("milena")


def test_a_failed_start_says_why(monkeypatch):
    with pytest.raises(MilenaError, match="did you mean num.partitions"):
        Milena(properties={"num.partition": 1})
    for binary, words in {"/no/such/file": "/no/such/file", "echo": 'echo printed "start', "true": "true did not start"}.items():
        monkeypatch.setenv("MILENA_BINARY", binary)
        with pytest.raises(MilenaError, match=words):
            Milena()


def test_a_crash_is_reported():
    milena = Milena()
    milena._process._child.kill()
    for act in (milena.reset, milena.close):
        with pytest.raises(MilenaError, match="signal 9"):
            act()


def test_a_frozen_process_is_killed(monkeypatch):
    monkeypatch.setattr(_process, "STOP_SECONDS", 0.1)
    milena = Milena()
    milena._process._child.send_signal(signal.SIGSTOP)
    with pytest.raises(MilenaError, match="did not stop within"):
        milena.close()


def test_ctrl_c_does_not_reach_the_cluster(milena):
    assert os.getpgid(milena._process._child.pid) != os.getpgrp()


def test_the_binary_is_found_in_a_target_directory(pytestconfig):
    program = "import milena; print(milena._process.find_binary(), end='')"
    target = pytestconfig.rootpath / "environment/target"
    assert subprocess.check_output([sys.executable, "-c", program], env={"PYTHONPATH": target}) == bytes(target / "bin/milena")


def test_the_command_is_installed(pytestconfig):
    assert subprocess.check_output([pytestconfig.rootpath / "environment/bin/milena", "--version"]).startswith(b"milena ")
